namespace Dcp.Tests.Conventions;

/// <summary>Checks that ARCHITECTURE.md names only what exists, and has all projects, layers and tests.</summary>
public sealed class ArchitectureTests
{
    [Fact]
    public void Every_path_on_the_map_exists() =>
        Repository.AssertNone(
            from path in ArchitectureMap.Paths
            where !Repository.Files.Any(file => file == path || file.StartsWith(path + "/", StringComparison.Ordinal))
            select $"{ArchitectureMap.FileName} names {path}, which does not exist"
        );

    [Fact]
    public void Every_project_is_on_the_map()
    {
        Assert.Equal(ProjectsIn("src/"), ArchitectureMap.Projects.Keys.Order());
        Assert.Equal(ProjectsIn("tools/"), ArchitectureMap.Tools.Keys.Order());
    }

    [Fact]
    public void Every_layer_is_on_the_map() =>
        Assert.Equal(
            Repository
                .Sources.Select(source => source.Path.Split('/'))
                .Where(parts => parts is ["src", "Dcp.Server", _, _, ..])
                .Select(parts => parts[2])
                .Distinct()
                .Order(),
            ArchitectureMap.Layers.Order()
        );

    [Theory]
    [InlineData("tests/Dcp.Tests/Simulation/", 1)]
    [InlineData("tests/Dcp.SystemTests/", 2)]
    public void Every_folder_of_tests_is_on_the_map(string parent, int column) =>
        Assert.Equal(
            Repository
                .Files.Where(file => file.StartsWith(parent, StringComparison.Ordinal))
                .Select(file => file[parent.Length..].Split('/'))
                .Where(parts => parts.Length > 1)
                .Select(parts => parts[0])
                .Distinct()
                .Order(),
            ArchitectureMap.GetTestFolders(column).Order()
        );

    private static IEnumerable<string?> ProjectsIn(string folder) =>
        Repository
            .Projects.Where(project => project.StartsWith(folder, StringComparison.Ordinal))
            .Select(Path.GetFileNameWithoutExtension)
            .Order();
}
