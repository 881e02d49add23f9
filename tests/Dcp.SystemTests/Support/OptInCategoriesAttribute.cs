using System.Reflection;
using Xunit.v3;

[assembly: Dcp.SystemTests.Support.OptInCategories]

namespace Dcp.SystemTests.Support;

/// <summary>
/// Skips the categories Slow and Release unless they were asked for, because <c>dotnet test</c> and IDEs select all
/// tests.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class OptInCategoriesAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        foreach (var category in test.Traits.GetValueOrDefault("Category", []).Intersect(["Slow", "Release"]))
        {
            var variable = $"DCP_TEST_{category.ToUpperInvariant()}";
            Assert.SkipWhen(
                Environment.GetEnvironmentVariable(variable) is null,
                $"it runs with {(category == "Slow" ? "./test --slow" : "./package release")}, or with {variable}=1"
            );
        }
    }
}
