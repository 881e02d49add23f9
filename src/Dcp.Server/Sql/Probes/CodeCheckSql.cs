using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The queries for the versions of called functions: one row for each. They run with the client's search_path, so every
/// name has its schema. An array is a <see cref="CalledFunctions.FormatParameter"/>.
/// </summary>
internal static class CodeCheckSql
{
    /// <summary>Asks by name, which also finds a new overload.</summary>
    internal const string ByName = $"SELECT p.xmin FROM {Unnest}1{AsNames} n,LATERAL({Functions} OFFSET 0) p";

    /// <summary>
    /// Takes a <see cref="CalledFunctions.OnlyName"/>. Without the array and the join, the database needs a quarter
    /// fewer instructions.
    /// </summary>
    internal const string ByOneName = $"SELECT p.xmin {FromFunctions} (SELECT $1::pg_catalog.name) {AreUserDefined}";

    /// <summary>Reads only the functions in the schemas of the second parameter.</summary>
    internal const string BySchema =
        $"SELECT p.xmin FROM {Unnest}1{AsNames} n,{Unnest}2{AsNames} s,LATERAL({Functions} AND pronamespace "
        + "OPERATOR(pg_catalog.=) (SELECT pg_catalog.to_regnamespace(pg_catalog.quote_ident(s))::pg_catalog.oid) "
        + "OFFSET 0) p";

    /// <summary>The subquery hides the value from the planner, so that the server keeps one plan.</summary>
    private const string Unnest = "pg_catalog.unnest((SELECT pg_catalog.convert_from(pg_catalog.decode($";

    private const string AsNames = ",'hex'),'UTF8')::pg_catalog.name[]))";

    private const string Functions = $"SELECT xmin {FromFunctions} n {AreUserDefined}";

    private const string FromFunctions = "FROM pg_catalog.pg_proc p WHERE proname OPERATOR(pg_catalog.=)";

    /// <summary>The cast keeps the planner from using the index of ids.</summary>
    private const string AreUserDefined = "AND oid::pg_catalog.int8 OPERATOR(pg_catalog.>=) 16384::pg_catalog.int8";

    /// <summary>The parameter for the schemas of a search_path; null unless it has only plain names.</summary>
    internal static string? FormatSchemas(string searchPath)
    {
        List<string> names = [];
        SqlLexer lexer = new(Encoding.UTF8.GetBytes(searchPath));
        do
        {
            if (!lexer.Read() || !lexer.IsName || lexer.Name == "$user" || !Ascii.IsValid(lexer.Token))
                return null;
            names.Add(lexer.Name);
        } while (lexer.Read() && lexer.IsSymbol(','));

        return lexer.Kind == SqlTokenKind.End ? CalledFunctions.FormatParameter(names) : null;
    }
}
