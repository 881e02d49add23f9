using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config;

/// <summary>The paths at which users mount their files into dcp's image, and into those of PgBouncer.</summary>
internal static class ImageFiles
{
    internal const string OwnDirectory = "/etc/dcp/";
    internal const string EdoburuDirectory = "/etc/pgbouncer/";

    /// <summary>Bitnami's other directory, /opt/bitnami/pgbouncer/conf, is a link to this one in the image.</summary>
    internal const string BitnamiDirectory = "/bitnami/pgbouncer/conf/";

    private const string Own = OwnDirectory + "dcp.ini";
    private const string Example = "/usr/share/doc/dcp/examples/dcp.ini";
    private const string Edoburu = EdoburuDirectory + "pgbouncer.ini";
    private const string Bitnami = BitnamiDirectory + "pgbouncer.ini";

    /// <summary>The file to read in a container; null if the variables have the whole configuration.</summary>
    /// <param name="named">The file on the command line; null for none.</param>
    internal static string? Choose(string? named, EnvironmentVariables variables)
    {
        var root = variables.Root;

        // The commands of PgBouncer's images name a file that their entry points write from the variables.
        if (named is not (null or Edoburu or Bitnami or "/opt/bitnami/pgbouncer/conf/pgbouncer.ini"))
            return named;
        if (named is null && Path.Exists(root + Own) && TextOf(root + Own) != TextOf(root + Example))
            return root + Own;
        if (Array.Find([root + Edoburu, root + Bitnami], Path.Exists) is { } mounted)
            return mounted;
        var namesDatabase =
            OwnVariables.NameDatabase(variables)
            || BitnamiVariables.NameDatabase(variables)
            || EdoburuVariables.NameDatabase(variables);
        return namesDatabase ? null : root + (named ?? Own);
    }

    /// <summary>The file is one that an image of PgBouncer would read.</summary>
    internal static bool IsPgBouncers(string file, EnvironmentVariables variables) =>
        file == variables.Root + Edoburu || file == variables.Root + Bitnami;

    /// <summary>The path is one at which an image of PgBouncer keeps its users.</summary>
    internal static bool IsUserList(string path) =>
        path is EdoburuDirectory + "userlist.txt" or "/opt/bitnami/pgbouncer/conf/userlist.txt";

    /// <summary>Uses the list of users in this directory as auth_file, if there is one.</summary>
    internal static void UseUserList(string directory, VariableEntries entries, Position at)
    {
        var path = $"{entries.Variables.Root}{directory}userlist.txt";
        if (Path.Exists(path))
            entries.Set("auth_file", new(path, at));
    }

    private static string? TextOf(string path) => TextFile.Read(path, TextFile.LongestConfig, out _, out _);
}
