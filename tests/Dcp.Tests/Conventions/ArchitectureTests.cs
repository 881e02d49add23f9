namespace Dcp.Tests.Conventions;

/// <summary>Checks ARCHITECTURE.md: everything that it names exists, and it has every project and layer.</summary>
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

    /// <summary>
    /// A reader of ARCHITECTURE.md's table of query steps must find each step called by an earlier one.
    /// </summary>
    [Fact]
    public void Each_step_of_a_query_is_called_by_one_before_it()
    {
        var types = typeof(Server.Session.ClientLoop).Assembly.GetTypes();
        var steps = ArchitectureMap
            .QueryStepFiles.Select(path =>
                types.Single(type => !type.IsNested && type.Name == Path.GetFileNameWithoutExtension(path))
            )
            .ToArray();
        Assert.True(steps.Length > 8, "the table of a query's steps is shorter than a query's way");
        Repository.AssertNone(
            from step in steps.Index().Skip(1)
            where !steps[..step.Index].SelectMany(CallGraph.GetCalledTypes).Contains(step.Item)
            select $"{ArchitectureMap.FileName}: no step before {step.Index + 1} calls {step.Item.Name}"
        );
    }

    private static IEnumerable<string?> ProjectsIn(string folder) =>
        Repository
            .Projects.Where(project => project.StartsWith(folder, StringComparison.Ordinal))
            .Select(Path.GetFileNameWithoutExtension)
            .Order();
}
