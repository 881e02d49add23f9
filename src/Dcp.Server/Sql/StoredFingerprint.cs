namespace Dcp.Server.Sql;

/// <summary>A <see cref="QueryFingerprint"/> that is kept, with its hash. Immutable. Any thread.</summary>
internal sealed class StoredFingerprint
{
    private static ReadOnlySpan<byte> MoreStatementsSuffix => "; ..."u8;

    private StoredFingerprint? _withMoreStatements;
    private string? _text;

    /// <param name="hash">As <see cref="ComputeHash"/>.</param>
    internal StoredFingerprint(ReadOnlySpan<byte> bytes, int hash)
    {
        Bytes = bytes.ToArray();
        Hash = hash;
        IsTransactionStart = TransactionStart.Parse(bytes) is not null;
    }

    /// <summary>Stands for statements whose text dcp has not seen.</summary>
    internal static StoredFingerprint Unknown { get; } = FromBytes("(unknown)"u8);

    /// <summary>Stands for all statements that are not listed by themselves.</summary>
    internal static StoredFingerprint Others { get; } = FromBytes("(others)"u8);

    internal byte[] Bytes { get; }

    internal int Hash { get; }

    /// <summary>The statement only begins a transaction block.</summary>
    internal bool IsTransactionStart { get; }

    /// <summary>The statement may define a role, with its password in the text.</summary>
    internal bool MayHavePassword =>
        Bytes.AsSpan() is var fingerprint
        && (fingerprint.StartsWith("alter "u8) || fingerprint.StartsWith("create "u8));

    /// <summary>For people: <see cref="QueryFingerprint.ToText"/>.</summary>
    internal string Text => _text ??= QueryFingerprint.ToText(Bytes);

    /// <summary>The fingerprint of a request that runs other statements after this one.</summary>
    internal StoredFingerprint WithMoreStatements =>
        Bytes.AsSpan().EndsWith(MoreStatementsSuffix)
            ? this
            : _withMoreStatements ??= FromBytes([.. Bytes, .. MoreStatementsSuffix]);

    /// <summary>Creates the fingerprint of a statement.</summary>
    internal static StoredFingerprint FromSql(ReadOnlySpan<byte> sql) =>
        FromBytes(QueryFingerprint.WritePrefix(sql, stackalloc byte[QueryFingerprint.MaxLength]));

    internal static int ComputeHash(ReadOnlySpan<byte> fingerprint)
    {
        HashCode hash = new();
        hash.AddBytes(fingerprint);
        return hash.ToHashCode();
    }

    private static StoredFingerprint FromBytes(ReadOnlySpan<byte> fingerprint) =>
        new(fingerprint, ComputeHash(fingerprint));
}
