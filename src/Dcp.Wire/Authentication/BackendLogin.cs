using System.Buffers;
using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>
/// The login to a server, from the sent startup packet to the first ReadyForQuery, without IO. Pass each message of the
/// server to <see cref="Receive"/>, and send its output, until the result is <see cref="LoginStep.Done"/> or
/// <see cref="LoginStep.Failed"/>. One thread at a time; used once. If the keys of a SCRAM password are not cached,
/// <see cref="Receive"/> derives them (a millisecond or more). Call <see cref="WillDeriveKeys"/> if that matters.
/// </summary>
public sealed partial class BackendLogin
{
    /// <summary>Limit of reported settings. A server with more is not PostgreSQL.</summary>
    private const int MaxParameters = 1000;
    private const int MaxNotices = 10;

    private readonly ServerCredentials _credentials;
    private readonly ScramKeyCache? _keyCache;
    private readonly ChannelBinding _binding;
    private readonly List<KeyValuePair<string, string>> _parameters = [];
    private readonly List<ErrorFields> _notices = [];
    private ScramClient? _scram;
    private Stage _stage = Stage.StartupSent;

    /// <param name="cache">The cache for SCRAM keys; null to derive them at each login.</param>
    /// <param name="binding">For a connection over TLS; SCRAM-SHA-256-PLUS is chosen if it is bound and the server
    /// offers it.</param>
    /// <param name="version">The protocol version of the startup packet.</param>
    public BackendLogin(
        ServerCredentials credentials,
        ScramKeyCache? cache = null,
        ChannelBinding? binding = null,
        int version = StartupCode.Protocol30
    )
    {
        _credentials = credentials;
        _keyCache = cache;
        _binding = binding ?? ChannelBinding.None;
        ProtocolVersion = version;
    }

    private enum Stage
    {
        /// <summary>The startup packet was sent. The server may ask for a password or accept the login.</summary>
        StartupSent,

        /// <summary>A password was sent. The server can only accept or refuse.</summary>
        PasswordSent,
        SaslContinue,
        SaslFinal,
        Accepted,
        Done,
        Failed,
    }

    public AuthPolicy Policy { get; init; } = AuthPolicy.Default;

    /// <summary>Settings that the server reported, in order; a repeated one counts by its last value.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Parameters => _parameters;

    /// <summary>The server's notices about the login, for example that the password expires soon.</summary>
    public IReadOnlyList<ErrorFields> Notices => _notices;

    /// <summary>The server has asked for the password. Otherwise a success says nothing about it.</summary>
    public bool WasPasswordRequested { get; private set; }

    public int ProcessId { get; private set; }

    /// <summary>The cancel key; empty if the server has sent none.</summary>
    public ReadOnlyMemory<byte> CancelKey { get; private set; }

    /// <summary>The protocol version in use, after NegotiateProtocolVersion if the server has sent it.</summary>
    public int ProtocolVersion { get; private set; }

    /// <summary>Protocol options that the server does not know.</summary>
    public IReadOnlyList<string> UnknownOptions { get; private set; } = [];

    public TransactionStatus Status { get; private set; }

    public LoginFailure? Failure { get; private set; }

    /// <summary>
    /// <see cref="Receive"/> would run the iterations of a SCRAM password for this message. Do that off an event loop.
    /// </summary>
    public bool WillDeriveKeys(byte type, ReadOnlySpan<byte> body) =>
        type == (byte)BackendCode.Authentication
        && _stage == Stage.SaslContinue
        && AuthenticationMessage.TryParse(body, out var message)
        && message.Kind == AuthenticationKind.SaslContinue
        && _scram!.WillDeriveKeys(message.Data);

    /// <param name="type">The message's type byte.</param>
    /// <param name="output">Receives the response, if there is one.</param>
    public LoginStep Receive(byte type, ReadOnlySpan<byte> body, IBufferWriter<byte> output)
    {
        if (_stage is Stage.Done or Stage.Failed)
            throw new InvalidOperationException("The login has ended.");
        switch ((BackendCode)type)
        {
            case BackendCode.Authentication:
                return AuthenticationMessage.TryParse(body, out var message)
                    ? Authenticate(message, output)
                    : FailMalformed(type);
            case BackendCode.ErrorResponse:
                return ErrorFields.TryParse(body, out var fields) ? FailWithServerError(fields!) : FailMalformed(type);
            case BackendCode.NoticeResponse:
                if (_notices.Count < MaxNotices && ErrorFields.TryParse(body, out var notice))
                    _notices.Add(notice!);
                return LoginStep.Continue;
            case BackendCode.NegotiateProtocolVersion when _stage == Stage.StartupSent:
                return NegotiateVersion(body);
            case BackendCode.ParameterStatus when _stage == Stage.Accepted:
                return ReceiveParameter(body);
            case BackendCode.BackendKeyData when _stage == Stage.Accepted:
                if (!BackendKeyDataMessage.TryParse(body, out var key))
                    return FailMalformed(type);
                ProcessId = key.ProcessId;
                CancelKey = key.Key.ToArray();
                return LoginStep.Continue;
            case BackendCode.ReadyForQuery when _stage == Stage.Accepted:
                if (!ReadyForQueryMessage.TryParse(body, out var ready))
                    return FailMalformed(type);
                Status = ready.Status;
                _stage = Stage.Done;
                return LoginStep.Done;
            default:
                return Fail($"unexpected message '{ToPrintable(type)}'");
        }
    }

    private LoginStep ReceiveParameter(ReadOnlySpan<byte> body)
    {
        if (!ParameterStatusMessage.TryParse(body, out var message))
            return FailMalformed((byte)BackendCode.ParameterStatus);
        if (_parameters.Count >= MaxParameters)
            return Fail("too many parameters");
        var name = Encoding.UTF8.GetString(message.Name);
        _parameters.RemoveAll(pair => pair.Key == name);
        _parameters.Add(new(name, WireText.GetString(message.Value)));
        return LoginStep.Continue;
    }

    private LoginStep NegotiateVersion(ReadOnlySpan<byte> body)
    {
        if (!NegotiateProtocolVersionMessage.TryParse(body, out var message))
            return FailMalformed((byte)BackendCode.NegotiateProtocolVersion);
        // Negotiation only lowers the version. A version newer than the requested one is an error.
        if (StartupCode.Major(message!.Version) != 3 || message.Version > ProtocolVersion)
            return Fail("the server chose a protocol version that was not requested");
        ProtocolVersion = message.Version;
        UnknownOptions = message.UnknownOptions;
        return LoginStep.Continue;
    }

    private LoginStep FailWithServerError(ErrorFields error)
    {
        Failure = new($"server login failed: {error.Severity} {error.Message}", error.SqlState, error)
        {
            IsAfterAuthentication = _stage == Stage.Accepted,
        };
        _stage = Stage.Failed;
        return LoginStep.Failed;
    }

    private LoginStep FailMalformed(byte type) => Fail($"malformed message '{ToPrintable(type)}'");

    private LoginStep Fail(string text, string? reason = null, bool isWrongPasswordType = false)
    {
        _stage = Stage.Failed;
        Failure = new($"server login failed: {text}", SqlState.ProtocolViolation)
        {
            Reason = reason,
            IsWrongPasswordType = isWrongPasswordType,
        };
        return LoginStep.Failed;
    }

    private static char ToPrintable(byte type) => type is > 32 and < 127 ? (char)type : '?';
}
