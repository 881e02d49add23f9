using Npgsql;
using NpgsqlTypes;

namespace Dcp.Workload.Connections;

/// <summary>
/// A statement and its parameters, defined once and executed many times. Factories create typed parameters, which
/// avoids boxing and the reflection that a native binary cannot use.
/// </summary>
internal sealed class Statement(string sql, params Func<NpgsqlParameter>[] parameterFactories)
{
    public string Sql { get; } = sql;

    /// <summary>All columns are requested as text, so that they can be read without knowing their types.</summary>
    public bool HasTextResults { get; init; }

    /// <summary>A text parameter whose type the server infers from context, as for a quoted literal.</summary>
    public static NpgsqlParameter Untyped() => new NpgsqlParameter<string?> { NpgsqlDbType = NpgsqlDbType.Unknown };

    public static NpgsqlParameter Long() => new NpgsqlParameter<long>();

    public static NpgsqlParameter Text() => new NpgsqlParameter<string>();

    public static NpgsqlParameter Uuid() => new NpgsqlParameter<Guid>();

    /// <summary>Creates a parameter for UTC times.</summary>
    public static NpgsqlParameter Timestamp() =>
        new NpgsqlParameter<DateTime> { NpgsqlDbType = NpgsqlDbType.TimestampTz };

    public static NpgsqlParameter TextArray() => new NpgsqlParameter<string[]>();

    /// <summary>Creates a parameter for UTC times.</summary>
    public static NpgsqlParameter TimestampArray() =>
        new NpgsqlParameter<DateTime[]> { NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.TimestampTz };

    public static NpgsqlParameter UuidArray() => new NpgsqlParameter<Guid[]>();

    /// <summary>Creates a command for use in a batch.</summary>
    public NpgsqlBatchCommand CreateBatchCommand()
    {
        NpgsqlBatchCommand command = new(Sql);
        foreach (var createParameter in parameterFactories)
            command.Parameters.Add(createParameter());
        return command;
    }

    public NpgsqlCommand CreateCommand(NpgsqlConnection connection)
    {
        NpgsqlCommand command = new(Sql, connection) { AllResultTypesAreUnknown = HasTextResults };
        foreach (var createParameter in parameterFactories)
            command.Parameters.Add(createParameter());
        return command;
    }
}
