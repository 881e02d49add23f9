using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Authentication;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Runbook;

internal enum WriterKind
{
    Plain,
    Prepared,

    /// <summary>Writes slowly and without a pause, so that a few of them fill the pool.</summary>
    Busy,

    /// <summary>Connects again for each write, with TLS 1.3.</summary>
    ShortLived,

    /// <summary>Logs in as another user, whose pool shares the cap.</summary>
    SecondLogin,
    Listening,
    Pinned,

    /// <summary>Holds an advisory lock. A write without that lock leaves no row.</summary>
    Leader,
    Tls12,

    /// <summary>As <see cref="Busy"/>, but with TLS 1.2, so it stays on the old process in an upgrade.</summary>
    Worker,
}

/// <param name="ConnectedAtStep">The number of the step during which the failed connection was opened.</param>
internal sealed record WriterFailure(WriterKind Kind, int ConnectedAtStep, NpgsqlException Error);

/// <summary>A client that writes unique tokens until it is disposed, and connects again after each error.</summary>
internal sealed class TokenWriter : IAsyncDisposable
{
    private readonly WriterKind _kind;
    private readonly OperatedSite _site;
    private readonly Task _task;
    private volatile bool _isStopping;
    private volatile bool _shouldReconnect;
    private volatile bool _wasNotified;

    internal TokenWriter(WriterKind kind, OperatedSite site)
    {
        (_kind, _site) = (kind, site);
        _task = Task.Run(RunAsync);
    }

    internal WriterKind Kind => _kind;

    /// <summary>The longest time that a write has taken, with the login before it.</summary>
    internal TimeSpan LongestWrite { get; set; }

    internal ConcurrentQueue<string> Acknowledged { get; } = new();

    internal ConcurrentQueue<WriterFailure> Failures { get; } = new();

    /// <summary>The subject of the certificate at the last TLS handshake.</summary>
    internal string? Certificate { get; private set; }

    /// <summary>Connects again between two writes, as after a deploy.</summary>
    internal void Reconnect() => _shouldReconnect = true;

    /// <summary>Waits for writes that begin after this call.</summary>
    internal Task WaitForProgressAsync()
    {
        var goal = Acknowledged.Count + 3;
        return Eventually.TrueAsync(
            () => Acknowledged.Count >= goal,
            () => $"{_kind} does not write: {_task.Exception} {Failures.LastOrDefault()}"
        );
    }

    internal async Task WaitForNotificationAsync()
    {
        _wasNotified = false;
        await OperatedSite.QueryAsync(_site.Primary, "notify jobs");
        await Eventually.TrueAsync(() => _wasNotified || !Failures.IsEmpty);
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _task;
    }

    private async Task RunAsync()
    {
        while (!_isStopping)
        {
            var step = _site.StepNumber;
            try
            {
                await RunSessionAsync();
            }
            catch (NpgsqlException error)
            {
                Failures.Enqueue(new(_kind, step, error));
            }

            await Delay.PaceAsync(250);
        }
    }

    private NpgsqlDataSource CreateSource()
    {
        NpgsqlSlimDataSourceBuilder builder = new(
            _kind == WriterKind.SecondLogin
                ? Connections.GetConnectionString(_site.ClientPort, "app", OperatedSite.SecondUser, Users.Password)
                : Connections.GetConnectionString(_site.ClientPort, "app", OperatedSite.User, _site.Password)
        );
        builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false)).EnableTransportSecurity();
        builder.ConnectionStringBuilder.GssEncryptionMode = GssEncryptionMode.Disable;
        if (_site.IsProduction || _kind is WriterKind.Tls12 or WriterKind.ShortLived)
            builder.ConnectionStringBuilder.SslMode = SslMode.Require;
        builder.UseSslClientAuthenticationOptionsCallback(options =>
        {
#pragma warning disable CA5397, CA5398 // The version decides whether a client can move to another process.
            options.EnabledSslProtocols = _kind >= WriterKind.Tls12 ? SslProtocols.Tls12 : SslProtocols.Tls13;
#pragma warning restore CA5397, CA5398
            options.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                (Certificate = certificate?.Subject) is not null;
        });
        return builder.Build();
    }

    private async Task RunSessionAsync()
    {
        _shouldReconnect = _kind == WriterKind.ShortLived;
        await using var source = CreateSource();
        var stopwatch = Stopwatch.StartNew();
        await using var connection = await source.OpenConnectionAsync();
        connection.Notification += (_, _) => _wasNotified = true;
        var (setup, clause) = _kind switch
        {
            WriterKind.Busy or WriterKind.Worker => (null, "from pg_sleep(0.2)"),
            WriterKind.Listening => ("listen jobs", ""),
            WriterKind.Pinned => ("create temp table mine as select", "from mine"),
            WriterKind.Leader => (
                "select pg_advisory_lock(7)",
                "where pg_advisory_unlock(7) and pg_try_advisory_lock(7)"
            ),
            _ => (null, ""),
        };
        if (setup is not null)
            await connection.ExecuteAsync(setup);

        await using NpgsqlCommand write = new($"insert into tokens select $1 {clause}", connection);
        var token = write.Parameters.AddWithValue("");
        if (_kind == WriterKind.Prepared)
            await write.PrepareAsync();
        do
        {
            token.Value = $"{_kind} {Guid.NewGuid()}";
            await write.ExecuteNonQueryAsync();
            Acknowledged.Enqueue((string)token.Value);
            if (stopwatch.Elapsed > LongestWrite)
                LongestWrite = stopwatch.Elapsed;

            // While other clients wait, an old process closes its server between two of the listener's writes.
            await Delay.PaceAsync(
                _kind switch
                {
                    WriterKind.Busy or WriterKind.Worker => 0,
                    WriterKind.Listening => 500,
                    _ => 80,
                }
            );
            stopwatch.Restart();
        } while (!_isStopping && !_shouldReconnect);
    }
}
