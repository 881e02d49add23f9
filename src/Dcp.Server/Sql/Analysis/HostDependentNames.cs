using System.Text;

namespace Dcp.Server.Sql;

/// <summary>PostgreSQL's names that describe a host or act on it, so that a standby gives another result.</summary>
internal static class HostDependentNames
{
    internal const SqlTraits Traits = SqlTraits.RequiresPrimary | SqlTraits.HostDependent;

    /// <summary>
    /// The prefixes of the names. last_value is included because a sequence may be ahead on a standby. Each must
    /// pass <see cref="NameReader.MayBeSystemName"/>.
    /// </summary>
    private static readonly byte[][] s_prefixes =
    [
        .. (
            "pg_stat pg_lock pg_blocking pg_backend pg_is_ pg_last_ pg_current_ pg_replication pg_wal pg_postmaster "
            + "pg_conf pg_settings pg_file_settings pg_hba pg_prepared pg_cursors pg_listening pg_notif pg_sequences "
            + "pg_snapshot pg_export pg_control pg_ls_ pg_read_ pg_xact pg_logical txid_ inet_server last_value"
        )
            .Split(' ')
            .Select(Encoding.ASCII.GetBytes),
    ];

    /// <summary>The setting by which drivers find out whether they may write.</summary>
    internal static ReadOnlySpan<byte> ReadOnlySetting => "transaction_read_only"u8;

    internal static bool Contains(ReadOnlySpan<byte> name)
    {
        foreach (var prefix in s_prefixes)
        {
            if (SqlLexer.StartsWithIgnoreCase(name, prefix))
                return true;
        }

        return false;
    }

    internal static bool IsReadOnlySetting(ReadOnlySpan<byte> text) =>
        text.Length == ReadOnlySetting.Length && Ascii.EqualsIgnoreCase(text, ReadOnlySetting);
}
