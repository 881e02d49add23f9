#:package Npgsql@10.0.3
#:property PublishAot=false

// The .NET applications of bench/libraries: clients NAME CLIENTS.
using Npgsql;

var (name, clients) = (args[0], int.Parse(args[1]));
NpgsqlConnectionStringBuilder login = new()
{
    Host = Environment.GetEnvironmentVariable("PGHOST"),
    Port = int.Parse(Environment.GetEnvironmentVariable("PGPORT")!),
    Database = Environment.GetEnvironmentVariable("PGDATABASE"),
    SslMode = SslMode.Disable,
    GssEncryptionMode = GssEncryptionMode.Disable,
    MaxPoolSize = clients,
    MaxAutoPrepare = name == "npgsql-auto-prepare" ? 20 : 0,
};
var write = name == "npgsql-procedure" ? "CALL pay($1, $2)" : "INSERT INTO payments (client, step) VALUES ($1, $2)";
await using var pool = NpgsqlDataSource.Create(login);
while (Console.ReadLine()?.Split(' ').Select(int.Parse).ToArray() is [var first, var end])
{
    await Task.WhenAll(Enumerable.Range(0, clients).Select(client => RunAsync(client, first, end)));
    Console.WriteLine("done");
}

async Task RunAsync(int client, int first, int end)
{
    for (var step = first; step < end; step++)
    {
        try
        {
            var account = ((50 * client) + step) % 1000;
            if (step % 3 == 2)
                await ScalarAsync(write, client, step);
            else if (!Equals(await ScalarAsync("SELECT balance FROM accounts WHERE id = $1", account), 7 * account))
                Console.WriteLine($"error account {account} has a wrong balance");
        }
        catch (NpgsqlException error)
        {
            Console.WriteLine($"error {error.Message.ReplaceLineEndings(" ")}");
        }
    }
}

async Task<object?> ScalarAsync(string sql, params int[] values)
{
    await using var command = pool.CreateCommand(sql);
    foreach (var value in values)
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = value });
    return await command.ExecuteScalarAsync();
}
