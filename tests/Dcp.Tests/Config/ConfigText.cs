using Dcp.Server.Config;

namespace Dcp.Tests.Config;

/// <summary>Loads configurations written in tests, under the file name <c>t.ini</c>.</summary>
internal static class ConfigText
{
    /// <summary>The fewest settings that cause no warning.</summary>
    public const string MinimalSettings = "auth_type = any";

    public static (DcpConfig? Config, string[] Problems) Load(string text)
    {
        var (config, problems) = ConfigLoader.LoadText(text, "t.ini");
        return (config, [.. problems.Select(p => p.ToString())]);
    }

    /// <summary>A configuration that must be without errors and warnings.</summary>
    public static DcpConfig LoadValid(string text)
    {
        var (config, problems) = Load(text);
        Assert.Empty(problems);
        return Assert.IsType<DcpConfig>(config);
    }

    /// <summary>The settings for a database and a user whose entries have these keys.</summary>
    public static PoolerSettings LoadSettings(
        string globalSettings,
        string databaseOptions = "",
        string userOptions = ""
    )
    {
        var usersSection = userOptions.Length > 0 ? $"[users]\nu = {userOptions}\n" : "";
        var (config, _) = Load(
            $"[pgbouncer]\n{MinimalSettings}\n{globalSettings}\n[databases]\nd = host=x user=u {databaseOptions}\n{usersSection}"
        );
        return config!.GetSettings(config!.Databases["d"], "u");
    }

    /// <summary>The one problem of a configuration.</summary>
    public static string LoadSingleProblem(string text) => Assert.Single(Load(text).Problems);
}
