using System.Xml;
using System.Xml.Linq;

namespace Dcp.Tests.Conventions;

/// <summary>Permitted references between the projects, and the reason for each package.</summary>
public sealed class ProjectTests
{
    [Fact]
    public void Projects_use_only_what_the_map_allows() =>
        Repository.AssertNone(
            from project in Repository.Projects
            from reference in XDocument.Load(Repository.GetPath(project)).Descendants("ProjectReference")
            let dependency = GetName((string)reference.Attribute("Include")!)
            where
                !(
                    ArchitectureMap.Projects.GetValueOrDefault(GetName(project))
                    ?? ArchitectureMap.Tools[GetName(project)]
                ).Contains(dependency)
            select $"{project} uses {dependency}"
        );

    [Fact]
    public void Production_code_does_not_use_the_tools() =>
        Repository.AssertNone(
            from project in ArchitectureMap.Projects
            from dependency in project.Value.Intersect(ArchitectureMap.Tools.Keys)
            select $"{project.Key} is in src/ and uses {dependency}, which is in tools/"
        );

    [Fact]
    public void Every_package_has_a_stated_reason() =>
        Repository.AssertNone(
            from package in XDocument.Load(Repository.GetPath("Directory.Packages.props")).Descendants("PackageVersion")
            let previousNode = package.NodesBeforeSelf().LastOrDefault(node => node is not XText)
            where previousNode is not { NodeType: XmlNodeType.Comment }
            select $"{package.Attribute("Include")?.Value} has no comment before it"
        );

    private static string GetName(string project) => Path.GetFileNameWithoutExtension(project.Replace('\\', '/'));
}
