using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config;

/// <summary>The paths at which users mount their files into dcp's image, and into those of PgBouncer.</summary>
internal static class ImageFiles
{
    internal const string DcpDirectory = "/etc/dcp/";
    internal const string EdoburuDirectory = "/etc/pgbouncer/";

    /// <summary>Bitnami's other directory, /opt/bitnami/pgbouncer/conf, is a link to this one in the image.</summary>
    internal const string BitnamiDirectory = "/bitnami/pgbouncer/conf/";

    private const string DcpConfigFile = DcpDirectory + "dcp.ini";
    private const string ExampleConfigFile = "/usr/share/doc/dcp/examples/dcp.ini";
    private const string EdoburuConfigFile = EdoburuDirectory + "pgbouncer.ini";
    private const string BitnamiConfigFile = BitnamiDirectory + "pgbouncer.ini";

    /// <summary>The file to read in a container; null if the variables have the whole configuration.</summary>
    /// <param name="requestedFile">The file on the command line; null for none.</param>
    internal static string? ChooseConfigFile(string? requestedFile, EnvironmentVariables variables)
    {
        var root = variables.RootDirectory;

        // The commands of PgBouncer's images name a file that their entry points write from the variables.
        if (
            requestedFile
            is not (null or EdoburuConfigFile or BitnamiConfigFile or "/opt/bitnami/pgbouncer/conf/pgbouncer.ini")
        )
            return requestedFile;
        if (
            requestedFile is null
            && Path.Exists(root + DcpConfigFile)
            && ReadText(root + DcpConfigFile) != ReadText(root + ExampleConfigFile)
        )
            return root + DcpConfigFile;
        if (Array.Find([root + EdoburuConfigFile, root + BitnamiConfigFile], Path.Exists) is { } mountedFile)
            return mountedFile;
        var specifiesDatabase =
            DcpVariables.SpecifiesDatabase(variables)
            || BitnamiVariables.SpecifiesDatabase(variables)
            || EdoburuVariables.SpecifiesDatabase(variables);
        return specifiesDatabase ? null : root + (requestedFile ?? DcpConfigFile);
    }

    /// <summary>The file is one that an image of PgBouncer would read.</summary>
    internal static bool IsPgBouncerConfig(string file, EnvironmentVariables variables) =>
        file == variables.RootDirectory + EdoburuConfigFile || file == variables.RootDirectory + BitnamiConfigFile;

    /// <summary>The path is one at which an image of PgBouncer keeps its users.</summary>
    internal static bool IsUserList(string path) =>
        path is EdoburuDirectory + "userlist.txt" or "/opt/bitnami/pgbouncer/conf/userlist.txt";

    /// <summary>Uses the list of users in this directory as auth_file, if there is one.</summary>
    internal static void UseUserList(string directory, VariableEntries entries, Position at)
    {
        var path = $"{entries.Variables.RootDirectory}{directory}userlist.txt";
        if (Path.Exists(path))
            entries.Set("auth_file", new(path, at));
    }

    private static string? ReadText(string path) => TextFile.Read(path, TextFile.MaxConfigSize, out _, out _);
}
