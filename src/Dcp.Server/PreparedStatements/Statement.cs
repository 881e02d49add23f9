using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// A prepared statement that clients and servers share: one copy of its text in the process, and one name on all
/// servers. Created by <see cref="StatementTable"/>. Its text and name never change. Any thread.
/// </summary>
internal sealed class Statement
{
    private int _definitionCount;
    private byte[]? _clientName;

    /// <summary>
    /// The beginning of all names on servers, as with PgBouncer. Clients cannot use such names themselves.
    /// </summary>
    internal static ReadOnlySpan<byte> ServerNamePrefix => "PGBOUNCER_"u8;

    internal Statement(string nameSuffix, string? settingsKey, long schemaVersion, ReadOnlySpan<byte> body)
    {
        ServerName = Encoding.ASCII.GetBytes($"PGBOUNCER_{nameSuffix}");
        SettingsKey = settingsKey;
        SchemaVersion = schemaVersion;
        Body = body.ToArray();
        BodyHash = Hash(body);
    }

    /// <summary>
    /// An empty statement with a fixed name. If a client prepares a name a second time, the server receives a Parse of
    /// this one, so that the error is the server's own.
    /// </summary>
    internal static Statement DuplicatePlaceholder { get; } = new("duplicate", null, 0, [0, 0, 0]);

    internal byte[] ServerName { get; }

    /// <summary>The settings with which the text is read, such as search_path; null if none matters.</summary>
    internal string? SettingsKey { get; }

    /// <summary>The statement belongs to one name of one client.</summary>
    internal bool IsPrivate { get; init; }

    /// <summary>The number of schema changes at the time of its creation.</summary>
    internal long SchemaVersion { get; }

    /// <summary>The part of Parse's body after the name, as on the wire: SQL and parameter types.</summary>
    internal byte[] Body { get; }

    internal int BodyHash { get; }

    /// <summary>
    /// A change of the schema has made the statement useless. A client that prepares the text again gets a new
    /// statement. Clients that already have this one get the server's error, as they would without a pooler.
    /// </summary>
    internal bool IsRetired
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The text without its values.</summary>
    internal StoredFingerprint Fingerprint => field ??= StoredFingerprint.FromSql(Body);

    /// <summary>The names of prepared statements in the text. Their meaning depends on the client.</summary>
    internal StatementReference[] StatementReferences =>
        field ??= SqlAnalysis.Analyze(Body, LexerRules.Standard, SchemaEffects.Untracked).StatementReferences;

    internal static int Hash(ReadOnlySpan<byte> body)
    {
        HashCode hash = new();
        hash.AddBytes(body);
        return hash.ToHashCode();
    }

    /// <summary>Changes and returns the number of <see cref="SharedDefinition"/> objects with this statement.</summary>
    internal int AddDefinitions(int count) => Interlocked.Add(ref _definitionCount, count);

    /// <summary>The one copy of a client's name for the statement; null if the first client chose another.</summary>
    internal byte[]? ShareClientName(ReadOnlySpan<byte> name) =>
        (_clientName ??= name.ToArray()) is var first && name.SequenceEqual(first) ? first : null;
}
