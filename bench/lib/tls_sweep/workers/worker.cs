#:package Npgsql@11.0.0
#:property PublishAot=false

// The worker for Npgsql.
using System.Security.Cryptography;
using System.Text;
using Npgsql;

Queue<NpgsqlConnection> connections = new();
Console.WriteLine(typeof(NpgsqlConnection).Assembly.GetName().Version);
while (Console.ReadLine()?.Split(' ', 2) is [var command, var argument])
{
    var text = string.Concat(await RunAsync(command, argument));
    Console.WriteLine(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))));
}

async Task<List<string>> RunAsync(string command, string argument)
{
    List<string> texts = [];
    switch (command)
    {
        case "connect" when argument.Split(' ') is [var port, var negotiation]:
            NpgsqlConnection connection = new(
                $"Host=127.0.0.1;Port={port};Username=postgres;Pooling=false;SslMode=Require;SslNegotiation={negotiation}"
            );
            await connection.OpenAsync();
            connections.Enqueue(connection);
            break;
        case "close":
            await connections.Dequeue().CloseAsync();
            break;
        case "copy":
            using (var lines = await connections.Peek().BeginTextExportAsync(argument))
                texts.Add(await lines.ReadToEndAsync());
            break;
        case "notifications":
            connections.Peek().Notification += (_, notification) => texts.Add(notification.Payload);
            while (texts.Count < int.Parse(argument))
                await connections.Peek().WaitAsync();
            break;
        default:
            try
            {
                await using var rows = await new NpgsqlCommand(argument, connections.Peek()).ExecuteReaderAsync();
                while (await rows.ReadAsync())
                    texts.Add(rows.GetString(0));
            }
            catch (PostgresException error) when (command == "error")
            {
                texts.Add(error.MessageText);
            }

            break;
    }

    return texts;
}
