using Npgsql;
using NpgsqlTypes;

namespace Dcp.Workload.Connections;

/// <summary>
/// A statement and its parameters, defined once and executed many times. Factories create typed parameters, which
/// avoids boxing and the reflection that a native binary cannot use.
/// </summary>
internal sealed class Statement(string sql, params Func<NpgsqlParameter>[] parameters)
{
    public string Sql { get; } = sql;

    /// <summary>All columns are requested as text, so that they can be read without knowing their types.</summary>
    public bool HasTextResults { get; init; }

    /// <summary>A text parameter whose type the server infers from context, as for a quoted literal.</summary>
    public static NpgsqlParameter Untyped() => new NpgsqlParameter<string?> { NpgsqlDbType = NpgsqlDbType.Unknown };

    public static NpgsqlParameter Long() => new NpgsqlParameter<long>();

    public static NpgsqlParameter Text() => new NpgsqlParameter<string>();

    public static NpgsqlParameter Id() => new NpgsqlParameter<Guid>();

    /// <summary>UTC.</summary>
    public static NpgsqlParameter Time() => new NpgsqlParameter<DateTime> { NpgsqlDbType = NpgsqlDbType.TimestampTz };

    public static NpgsqlParameter Texts() => new NpgsqlParameter<string[]>();

    /// <summary>UTC.</summary>
    public static NpgsqlParameter Times() =>
        new NpgsqlParameter<DateTime[]> { NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.TimestampTz };

    public static NpgsqlParameter Guids() => new NpgsqlParameter<Guid[]>();

    /// <summary>Creates a command for use in a batch.</summary>
    public NpgsqlBatchCommand CreateBatchCommand()
    {
        NpgsqlBatchCommand part = new(Sql);
        foreach (var create in parameters)
            part.Parameters.Add(create());
        return part;
    }

    public NpgsqlCommand CreateCommand(NpgsqlConnection connection)
    {
        NpgsqlCommand command = new(Sql, connection) { AllResultTypesAreUnknown = HasTextResults };
        foreach (var create in parameters)
            command.Parameters.Add(create());
        return command;
    }
}
