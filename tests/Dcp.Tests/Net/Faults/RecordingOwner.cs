using System.Text;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Faults;

/// <summary>A connection owner that records the input and the length of each piece.</summary>
internal sealed class RecordingOwner : IConnectionOwner
{
    private readonly StringBuilder _text = new();
    private Connection? _connection;

    internal Connection Connection => _connection ?? throw new InvalidOperationException("Nothing was accepted.");

    internal string Text => _text.ToString();

    internal List<int> PieceLengths { get; } = [];

    public void OnActivity(Connection connection)
    {
        if (connection.Input.IsEmpty)
            return;
        PieceLengths.Add(connection.Input.Length);
        _text.Append(Encoding.UTF8.GetString(connection.Input));
        connection.Consume(connection.Input.Length);
    }

    internal void Attach(Connection connection)
    {
        _connection = connection;
        connection.Owner = this;
        OnActivity(connection);
    }

    internal void RunOnReactor(Action<Connection> action) =>
        MemoryTransport.RunInContext(Connection.Reactor, () => action(Connection));

    internal void Write(ReadOnlySpan<byte> bytes)
    {
        var copy = bytes.ToArray();
        RunOnReactor(connection =>
        {
            connection.Write(copy);
            connection.Flush();
        });
    }
}
