using System.Text.Json;
using Dcp.Wire;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The columns of one subject, such as pools or targets. The console's rows, the dashboard's JSON and the manual's
/// tables are all written from them.
/// </summary>
internal sealed class Table<TRow> : List<Column<TRow>>
{
    internal Column<TRow>[] ConsoleColumns => field ??= [.. this.Where(column => !column.IsJsonOnly)];

    internal FieldDescription[] Fields => [.. ConsoleColumns.Select(column => column.Field)];

    /// <param name="cells">An array to fill instead of a new one.</param>
    internal string?[] GetCells(TRow row, string?[]? cells = null)
    {
        var columns = ConsoleColumns;
        cells ??= new string?[columns.Length];
        for (var i = 0; i < columns.Length; i++)
            cells[i] = columns[i].GetText(row);
        return cells;
    }

    /// <summary>Writes the columns that have a JSON key, as members of the current object.</summary>
    internal void WriteJson(Utf8JsonWriter json, TRow row)
    {
        foreach (var column in this)
            column.WriteJson(json, row);
    }

    /// <summary>Picks columns for a JSON object that has only some of them, or has them in another order.</summary>
    /// <param name="names">The columns' names, separated by spaces.</param>
    internal Table<TRow> PickForJson(string names) =>
        [.. names.Split(' ').Select(name => this.Single(column => column.Name == name && column.JsonKey is not null))];
}

/// <param name="Description">The column's meaning, for the manual. It may be empty.</param>
/// <param name="GetText">Returns a row's value in the text format of its type, or null.</param>
internal sealed record Column<TRow>(string Name, ColumnType Type, string Description, Func<TRow, string?> GetText)
{
    private const int ByteaOid = 17;
    private const int NumericOid = 1700;

    /// <summary>Null if only the console has this column.</summary>
    internal string? JsonKey { get; private init; }

    internal bool IsJsonOnly { get; private init; }

    internal FieldDescription Field =>
        Type switch
        {
            ColumnType.Int4 or ColumnType.Flag => FieldDescription.Int4(Name),
            ColumnType.Int8 => FieldDescription.Int8(Name),
            ColumnType.Numeric => new FieldDescription(Name, NumericOid),
            ColumnType.Bytea => new FieldDescription(Name, ByteaOid),
            _ => FieldDescription.Text(Name),
        };

    private JsonNull IfNull { get; init; }

    /// <summary>Adds the column to the JSON, under its own name or under <paramref name="key"/>.</summary>
    internal Column<TRow> Json(string? key = null, JsonNull ifNull = JsonNull.Null) =>
        this with
        {
            JsonKey = key ?? Name,
            IfNull = ifNull,
        };

    /// <summary>Adds the column to the JSON, and hides it from the console.</summary>
    internal Column<TRow> JsonOnly(JsonNull ifNull = JsonNull.Null) => Json(Name, ifNull) with { IsJsonOnly = true };

    internal void WriteJson(Utf8JsonWriter json, TRow row)
    {
        if (JsonKey is null)
            return;
        var text = GetText(row) ?? (IfNull == JsonNull.Zero ? "0" : null);
        if (text is null && IfNull == JsonNull.Omit)
            return;
        json.WritePropertyName(JsonKey);
        if (text is null)
            json.WriteNullValue();
        else if (Type == ColumnType.Flag)
            json.WriteBooleanValue(text == "1");
        else if (Type is ColumnType.Int4 or ColumnType.Int8 or ColumnType.Numeric)
            json.WriteRawValue(text);
        else
            json.WriteStringValue(text);
    }
}

internal enum ColumnType
{
    Text,
    Int4,
    Int8,
    Numeric,
    Bytea,

    /// <summary>An int4 of 1 or 0 in the console, as in PgBouncer, and a boolean in JSON.</summary>
    Flag,
}

/// <summary>The JSON for a value that is NULL in the console.</summary>
internal enum JsonNull
{
    Null,
    Zero,

    /// <summary>The object does not have the key.</summary>
    Omit,
}
