using System.Reflection;

namespace Dcp.Server.Hosting;

/// <summary>The program's name and version.</summary>
public static class Product
{
    /// <summary>
    /// Name and version, and in a native build the commit in brackets. The version is that of
    /// <c>Directory.Build.props</c>, which the packages use too.
    /// </summary>
    public static string Version { get; } =
        Describe(
            (Assembly.GetEntryAssembly() ?? typeof(Product).Assembly)
                .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
                .InformationalVersion
        );

    /// <param name="buildVersion">The version, perhaps followed by a plus sign and the commit.</param>
    internal static string Describe(string buildVersion) =>
        buildVersion.Split('+') is [var version, var commit] ? $"dcp {version} ({commit})" : $"dcp {buildVersion}";
}
