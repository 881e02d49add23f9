#:package Npgsql@11.0.0
#:property PublishAot=false

// The Npgsql pool of bench/restarts: pools NAME default|advised WORKERS PAUSE_MS. Runs until its input ends.
using Npgsql;

var (workers, pause) = (int.Parse(args[2]), int.Parse(args[3]));
NpgsqlConnectionStringBuilder login = new()
{
    Host = Environment.GetEnvironmentVariable("PGHOST"),
    Port = int.Parse(Environment.GetEnvironmentVariable("PGPORT")!),
    SslMode = SslMode.Disable,
    GssEncryptionMode = GssEncryptionMode.Disable,
    MaxPoolSize = workers,
};
if (args[1] == "advised")
    login.ConnectionLifetime = 30;
var pool = NpgsqlDataSource.Create(login);
for (var worker = 0; worker < workers; worker++)
    _ = WorkAsync();
Console.In.ReadToEnd();

async Task WorkAsync()
{
    while (true)
    {
        try
        {
            await using var command = pool.CreateCommand("select 42");
            await command.ExecuteScalarAsync();
            Console.WriteLine("ok");
        }
        catch (NpgsqlException error)
        {
            Console.WriteLine($"error {error.Message.ReplaceLineEndings(" ")}");
        }

        await Task.Delay((int)(pause * (0.8 + (0.4 * Random.Shared.NextDouble()))));
    }
}
