#:package Npgsql@11.0.0
#:property PublishAot=false

// Npgsql's readers for bench/pipelining: readers STATEMENTS CLIENTS. Answers each line PORT SECONDS with a count.
using Npgsql;

var statements = File.ReadAllLines(args[0]).Select(line => line.Replace("?", "$1")).ToArray();
Dictionary<string, List<NpgsqlConnection>> pools = [];
while (Console.ReadLine()?.Split(' ') is [var port, var seconds])
{
    var pool = pools[port] = pools.GetValueOrDefault(port) ?? [];
    while (pool.Count < int.Parse(args[1]))
    {
        pool.Add(
            new($"Host=127.0.0.1;Port={port};Username=postgres;SslMode=Disable;GssEncryptionMode=Disable;Pooling=false")
        );
        await pool[^1].OpenAsync();
    }

    var endsAt = Environment.TickCount64 + (1000 * int.Parse(seconds));
    Console.WriteLine((await Task.WhenAll(pool.Select(connection => ReadAsync(connection, endsAt)))).Sum());
}

async Task<int> ReadAsync(NpgsqlConnection connection, long endsAt)
{
    var count = 0;
    for (; Environment.TickCount64 < endsAt; count++)
    {
        await using NpgsqlCommand command = new(statements[Random.Shared.Next(statements.Length)], connection);
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = Random.Shared.Next(40000, 100000) });
        await command.ExecuteNonQueryAsync();
    }

    return count;
}
