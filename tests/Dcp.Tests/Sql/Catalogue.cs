using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>A database's catalogue, made of literal rows.</summary>
internal sealed class Catalogue
{
    private const string Stable =
        "count sum max lower now substring row_number rank lag unnest generate_series format quote_ident quote_literal "
        + "to_jsonb date_trunc array_agg current_setting percentile_cont";

    private const string Volatile = "random nextval set_config pg_backend_pid pg_notify";

    private static readonly BuiltIns s_builtIns = new(
        $"{Stable} {Volatile}"
            .Split(' ')
            .Select((name, id) => (string?[])["b", $"{id}", name, Volatile.Split(' ').Contains(name) ? "v" : "s", ""])
    );

    private readonly List<string?[]> _rows = [];
    private readonly Dictionary<string, int> _ids = [];

    /// <summary>Names for which no unknown function is in doubt.</summary>
    internal static KnownNames Trusting => KnownNames.Trusting(new CustomNames(), routesReads: true);

    internal static TextFacts FactsOf(string sql, KnownNames? names = null, SqlRules rules = SqlRules.Standard) =>
        TextFacts.Of(Encoding.UTF8.GetBytes(sql + '\0'), rules, names ?? Trusting);

    /// <summary>Adds a function in PL/pgSQL with the arguments <c>name text</c> and <c>n integer</c>.</summary>
    internal Catalogue Function(string name, string body, string volatility = "v") =>
        Add("f", IdOf($"f {name}"), name, volatility, "", null, "plpgsql", body, "name,n", "25,23", null);

    internal Catalogue InC(string name, string? extension = null) =>
        Add("f", IdOf($"f {name}"), name, "v", "", null, "c", "", null, "", extension);

    internal Catalogue View(string name, string function) => Link("w", name, "v", IdOf($"f {function}"));

    internal Catalogue ViewOfTable(string name, string table) => Link("w", name, "v", $"r{IdOf(table)}");

    internal Catalogue Trigger(string table, string function) => Link("t", table, "w", IdOf($"f {function}"));

    internal Catalogue Operator(string function) => Add("o", IdOf($"o {function}"), "0", "o", IdOf($"f {function}"));

    internal KnownNames Names(bool routesReads = false, string harmless = "")
    {
        SchemaRows rows = new();
        rows.Add(_rows);
        SchemaGraph graph = new(rows, s_builtIns, new Declarations(harmless, "", "", routesReads));
        return new KnownNames(graph, s_builtIns, new HashSet<ulong>(), routesReads, new CustomNames());
    }

    private Catalogue Link(string part, string owner, string role, string uses) =>
        Add("r", IdOf(owner), owner, "r").Add(part, IdOf($"{owner} {uses}"), IdOf(owner), role, uses);

    private Catalogue Add(params string?[] row)
    {
        _rows.Add(row);
        return this;
    }

    private string IdOf(string name)
    {
        _ids.TryAdd(name, 20_000 + _ids.Count);
        return $"{_ids[name]}";
    }
}
