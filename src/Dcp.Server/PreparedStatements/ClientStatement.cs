using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// A client's name for a statement, while the client uses it. <see cref="ClientStatements.Pack"/> reuses the object for
/// other clients, so it must not be kept beyond a lease.
/// </summary>
internal sealed class ClientStatement
{
    private StatementDefinition _definition;
    private CachedAnalysis _analysis;
    private byte[] _nameBuffer = [];
    private int _nameLength;

    internal ClientStatements Owner { get; private set; } = null!;

    internal ref readonly StatementDefinition Definition => ref _definition;

    /// <summary>The definition when the statement was last packed; null if the store has none for it.</summary>
    internal SharedDefinition? Shared { get; set; }

    internal ref CachedAnalysis Analysis => ref Shared is null ? ref _analysis : ref Shared.Analysis;

    /// <summary>The position among its owner's unpacked statements; -1 if the owner does not have it.</summary>
    internal int Index { get; set; }

    internal LexerRules ParseRules => _definition.ParseRules;

    /// <summary>The name as the client has sent it.</summary>
    internal ReadOnlySpan<byte> Name => _nameBuffer.AsSpan(0, _nameLength);

    internal int NameHash { get; private set; }

    /// <summary>The statement on servers. It is replaced when another one fits the client's session better.</summary>
    internal Statement Statement
    {
        get => _definition.Statement;
        set => _definition.Statement = value;
    }

    /// <summary>Length of the text and the parameter types that the client sent, in bytes.</summary>
    internal int Length => _definition.Length;

    /// <summary>
    /// The <see cref="LogicalClock"/> value before which a server statement is too old for this client.
    /// </summary>
    internal long MinParseTick { get; set; }

    /// <summary>The number of the request that prepared it. It may be null if that request is over.</summary>
    internal int? PreparedInRequest { get; set; }

    /// <summary>
    /// A later request has tried to prepare the same name. That request must fail again if it is retried.
    /// </summary>
    internal bool HasDuplicateParse
    {
        get => _definition.HasDuplicateParse;
        set => _definition.HasDuplicateParse = value;
    }

    internal ParseDependencies Dependencies
    {
        get => _definition.Dependencies;
        set => _definition.Dependencies = value;
    }

    /// <summary>The settings at the client's Parse; null if the process before had none.</summary>
    internal ParseSettings? SettingsAtParse
    {
        get => _definition.SettingsAtParse;
        set => _definition.SettingsAtParse = value;
    }

    /// <summary>
    /// The settings that give the text its meaning. They differ from <see cref="SettingsAtParse"/> once it has run with
    /// another search_path. Null if the process before had none.
    /// </summary>
    internal ParseSettings? SettingsAtLastAnalysis
    {
        get => _definition.SettingsAtLastAnalysis;
        set => _definition.SettingsAtLastAnalysis = value;
    }

    /// <summary>The settings with which all clients run <see cref="Statement"/>.</summary>
    internal ParseSettings? RunSettings
    {
        get => _definition.RunSettings;
        set => _definition.RunSettings = value;
    }

    /// <summary>The <see cref="ResultShape"/> that the client has prepared.</summary>
    internal long ShapeHash
    {
        get => _definition.ShapeHash;
        set => _definition.ShapeHash = value;
    }

    /// <inheritdoc cref="ServerStatement.ParameterTypes"/>
    internal byte[] ParameterTypes
    {
        get => _definition.ParameterTypes;
        set => _definition.ParameterTypes = value;
    }

    /// <summary>The client has prepared a statement without a result.</summary>
    internal bool HasNoColumns => ParameterTypes.Length > 0 && ShapeHash == ResultShape.FromParameters(ParameterTypes);

    /// <summary>
    /// The number of the request for which a server statement with another shape was last parsed again.
    /// </summary>
    internal int? LastReparseRequestNumber { get; set; }

    /// <summary>
    /// The body of a Parse that names the types of all parameters; null if they are unknown, or are named already.
    /// </summary>
    /// <param name="body">That of this statement, or of a substitute with the same parameters.</param>
    internal byte[]? BuildBodyWithTypes(ReadOnlySpan<byte> body)
    {
        var typesOffset = body.IndexOf((byte)0) + 1;
        return ParameterTypes.Length == 0 || body[typesOffset..].SequenceEqual(ParameterTypes)
            ? null
            : [.. body[..typesOffset], .. ParameterTypes];
    }

    /// <summary>
    /// DEALLOCATE ALL or DISCARD ALL has removed the statement. It does not come back if later requests are skipped.
    /// </summary>
    internal bool IsDeallocated { get; set; }

    /// <inheritdoc cref="CachedAnalysis.Get"/>
    internal SqlAnalysis GetAnalysis(LexerRules rules, SchemaEffects schema) =>
        Analysis.Get(Statement.Body, rules, schema);

    internal void Initialize(
        ClientStatements owner,
        ReadOnlySpan<byte> name,
        int hash,
        in StatementDefinition definition
    )
    {
        if (_nameBuffer.Length < name.Length)
            _nameBuffer = new byte[name.Length];
        name.CopyTo(_nameBuffer);
        (Owner, _nameLength, NameHash, Index) = (owner, name.Length, hash, -1);
        _definition = definition;
        _analysis = new CachedAnalysis(definition.ParseRules);
    }

    /// <summary>Forgets the client, and everything that would stay in memory because of this object.</summary>
    internal void Reset()
    {
        (Owner, Shared, _definition, _analysis) = (null!, null, default, default);
        (MinParseTick, PreparedInRequest, LastReparseRequestNumber, IsDeallocated) = (0, null, null, false);
    }
}
