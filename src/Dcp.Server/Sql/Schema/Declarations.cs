namespace Dcp.Server.Sql;

/// <summary>The operator's statements about the functions of a database, which go before the catalogue.</summary>
/// <param name="Harmless">Functions that leave nothing in a session (harmless_functions).</param>
/// <param name="Reading">Functions that standbys may run (read_functions).</param>
/// <param name="Writing">Functions that they must not run (write_functions).</param>
/// <param name="RoutesReads">Statements may go to standbys.</param>
internal sealed record Declarations(string Harmless, string Reading, string Writing, bool RoutesReads)
{
    internal static Declarations None { get; } = new("", "", "", RoutesReads: false);

    /// <summary>The keys of a list of names. Schemas do not count.</summary>
    internal static HashSet<ulong> KeysOf(string names) =>
        [
            .. from name in names.Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
            select NameKey.Of(name[(name.LastIndexOf('.') + 1)..]),
        ];
}
