using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Targets;

/// <summary>
/// A permanent login to one host, in which dcp asks for its position. Reads wait for these answers, so a question
/// allocates nothing. On the watch's reactor.
/// </summary>
internal sealed class LogSession(Reactor reactor, LogSession.IOwner owner)
{
    /// <summary>
    /// Time limit for the login, and for one answer. A slower host is asked again over a new connection.
    /// </summary>
    internal static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private CheckSession? _session;
    private LogPosition? _last;
    private LogPosition? _answer;
    private ErrorFields? _error;
    private bool _isOver;

    internal interface IOwner
    {
        /// <summary>The host's present address and login; null if there is none, with the reason.</summary>
        Task<(CheckCall? Call, string? Problem)> CallAsync();

        /// <summary>A question can be sent.</summary>
        void LoggedIn();

        void Answered(in LogPosition position);

        /// <summary>The session is over.</summary>
        /// <param name="problem">Null if a session that had worked was closed, which says nothing about the
        /// host.</param>
        /// <param name="isRefusal">The host runs, and does not answer such questions.</param>
        void Ended(string? problem, bool isRefusal);
    }

    /// <summary>The session has logged in, and owes no answer.</summary>
    internal bool CanAsk => _session is not null && !_isOver && AskingSince is null;

    /// <summary>The time of the question that is not answered yet (timestamp); null if there is none.</summary>
    internal long? AskingSince { get; private set; }

    /// <summary>Logs in, and reads answers until the session ends.</summary>
    internal async Task RunAsync()
    {
        var (call, problem) = await owner.CallAsync();
        if (call is not null && !_isOver)
        {
            var (session, failure) = await CheckSession.OpenAsync(call);
            using (_session = session)
                problem = session is null ? failure!.Info : await ReadAsync(session.Line);
        }

        if (!_isOver)
            owner.Ended(problem, _error?.SqlState is ['0', 'A', ..] or ['4', '2', ..] or ['5', '5', ..]);
    }

    /// <param name="isWhole">Also ask for the host's role, timeline and cluster.</param>
    /// <param name="probe">A question to add to a short one, or null.</param>
    internal void Ask(bool isWhole, CommitProbe? probe = null)
    {
        var sql =
            isWhole || _last is not { } last ? LogPosition.Question
            : last.InRecovery ? LogPosition.OfStandby
            : LogPosition.OfPrimary;
        _session!.Send(probe is null || sql == LogPosition.Question ? sql : $"{sql},{probe.Column}");
        AskingSince = reactor.Now;
    }

    /// <summary>Checks the time limit of the present question.</summary>
    internal void Look() => _session?.Line.Signal.Set();

    /// <summary>Ends the session without telling its owner.</summary>
    internal void Close()
    {
        _isOver = true;
        Look();
    }

    /// <summary>Returns the reason for the end, as for <see cref="IOwner.Ended"/>.</summary>
    private async Task<string?> ReadAsync(CheckLine line)
    {
        if (!_isOver)
            owner.LoggedIn();
        while (!_isOver)
        {
            if (Read(line.Connection) is { } problem)
                return problem;
            if (!line.Connection.IsAlive)
                return _last is null ? _error?.Message ?? "connection closed without a response" : null;
            if (AskingSince is { } since && reactor.Elapsed(since, reactor.Now) >= Limit)
                return "response timed out";
            await line.Signal.WaitAsync();
        }

        return null;
    }

    /// <summary>Handles the messages that have arrived. Returns the reason to give up; null if there is none.</summary>
    private string? Read(Connection connection)
    {
        MessageScanner scanner = new(CheckSession.LongestMessage);
        while (!_isOver && scanner.TryWhole(connection.Input, out var length))
        {
            var code = (BackendCode)scanner.Type;
            var body = connection.Input[MessageScanner.HeaderSize..length];
            if (code == BackendCode.DataRow)
                _answer = LogPosition.Parse(body, _last ?? default);
            else if (code == BackendCode.ErrorResponse && ErrorFields.TryParse(body, out var error))
                _error = error;
            connection.Consume(length);
            if (code != BackendCode.ReadyForQuery)
                continue;
            if (_answer is not { } answer || _error is not null || AskingSince is null)
                return _error?.Message ?? "invalid response";
            // A promoted standby has a new timeline, which only the whole question shows.
            var isPromoted = _last is { InRecovery: true } && !answer.InRecovery;
            (_last, _answer, AskingSince) = (isPromoted ? null : answer, null, null);
            if (isPromoted)
                Ask(isWhole: true);
            else
                owner.Answered(answer);
        }

        return connection.Input.Length > CheckSession.LongestMessage ? "response is too long" : null;
    }
}
