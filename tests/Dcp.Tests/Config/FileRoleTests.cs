using System.Collections;
using System.Reflection;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Config;

/// <summary>A cluster copies the files that the keys declare, so a key without a role would be left behind.</summary>
public sealed class FileRoleTests
{
    [Fact]
    public void Every_key_that_names_a_file_has_a_role()
    {
        const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var keys = (
            from type in typeof(SettingsTable).Assembly.GetTypes()
            where type.Namespace == typeof(SettingsTable).Namespace
            let table = type.GetProperty("All", BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            from key in (table?.GetValue(null) as IEnumerable)?.Cast<object>() ?? []
            let name = (string)key.GetType().GetProperty("Name")!.GetValue(key)!
            let allowedValues = (string)key.GetType().GetProperty("AllowedValues")!.GetValue(key)!
            where
                name.EndsWith("file", StringComparison.Ordinal)
                || allowedValues.Contains("file", StringComparison.Ordinal)
            select (Name: name, Role: (FileRole)key.GetType().GetProperty("FileRole", Members)!.GetValue(key)!)
        ).ToList();

        Assert.Contains(("identity_key_file", FileRole.Shared), keys);
        Assert.DoesNotContain(keys, key => key.Role == FileRole.None);
    }

    [Fact]
    public void The_files_of_all_sections_are_listed_by_role()
    {
        var config = ConfigLoader
            .LoadText("[pgbouncer]\nauth_type = any\n[web]\nlisten = 127.0.0.1:8404", "dcp.ini")
            .Config!;
        config = config with
        {
            Pooler = config.Pooler with
            {
                AuthFile = "users",
                ServerTlsCaFile = "ca",
                KrbServerKeyFile = "keytab",
                LogFile = "log",
            },
            Web = config.Web! with { TlsCertFile = "web.crt", TlsKeyFile = "web.key" },
        };

        Assert.Equal(["users", "ca", "web.crt", "web.key"], ConfigFiles.All(config));
        Assert.Equal(["keytab"], ConfigFiles.Named(config, FileRole.Credential));
    }
}
