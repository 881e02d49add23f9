#:package Npgsql@11.0.0
#:property PublishAot=false
#:property TieredPGO=false

// The worker for Npgsql and its pool. ../workload.py describes the protocol.
using Npgsql;

NpgsqlConnectionStringBuilder login = new()
{
    Host = GetVariable("PGHOST"),
    Port = int.Parse(GetVariable("PGPORT")),
    Database = GetVariable("PGDATABASE"),
    SslMode = Enum.Parse<SslMode>(GetVariable("PGSSLMODE"), ignoreCase: true),
    GssEncryptionMode = GssEncryptionMode.Disable,
    MaxPoolSize = int.Parse(GetVariable("POOL_SIZE")),
    // Npgsql hides the detail by default, and dcp may give the outcome there.
    IncludeErrorDetail = true,
};
var pool = NpgsqlDataSource.Create(login);
Console.WriteLine(typeof(NpgsqlConnection).Assembly.GetName().Version!.ToString(3));
while (Console.ReadLine()?.Split('\t') is [var token, var ending, var timeout, .. var steps])
    _ = RunAsync(token, ending, int.Parse(timeout), steps);

async Task RunAsync(string token, string ending, int timeout, string[] steps)
{
    var outcome = "failed";
    List<string> errors = [];
    try
    {
        await using var connection = await pool.OpenConnectionAsync();
        using CancellationTokenSource deadline = new(timeout > 0 ? timeout : Timeout.Infinite);
        await using var transaction = ending == "autocommit" ? null : await connection.BeginTransactionAsync();
        if (transaction is null)
            outcome = "unknown";
        foreach (var step in steps.Select(step => step.Split(' ', 2)))
        {
            await (
                step[0] switch
                {
                    "pause" => Task.Delay(int.Parse(step[1])),
                    "try" => RunOptionalAsync(transaction!, step[1], token, errors),
                    _ => ExecuteAsync(connection, step[1], token, deadline.Token),
                }
            );
        }

        if (ending == "commit")
            outcome = "unknown";
        if (transaction is not null)
            await (ending == "commit" ? transaction.CommitAsync() : transaction.RollbackAsync());
        outcome = ending == "rollback" ? "rolled-back" : "committed";
    }
    catch (Exception error)
    {
        errors.Add(Describe(error));
    }

    Console.WriteLine($"{token}\t{outcome}\t{string.Join(" | ", errors).ReplaceLineEndings(" ")}");
}

static async Task RunOptionalAsync(NpgsqlTransaction transaction, string sql, string token, List<string> errors)
{
    await transaction.SaveAsync("optional");
    try
    {
        await ExecuteAsync(transaction.Connection!, sql, token, CancellationToken.None);
    }
    catch (NpgsqlException error)
    {
        errors.Add(Describe(error));
        await transaction.RollbackAsync("optional");
    }
}

static async Task ExecuteAsync(NpgsqlConnection connection, string sql, string token, CancellationToken deadline)
{
    await using NpgsqlCommand command = new(sql, connection) { Parameters = { new() { Value = token } } };
    await command.ExecuteNonQueryAsync(deadline);
}

static string Describe(Exception error) =>
    error.GetBaseException() is PostgresException cause
        ? $"[{cause.SqlState}] {cause.MessageText} {cause.Detail}"
        : $"[{error.GetType().Name}] {error.Message}";

static string GetVariable(string name) => Environment.GetEnvironmentVariable(name)!;
