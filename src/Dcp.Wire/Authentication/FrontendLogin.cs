using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>
/// The login of a client, without IO. Call <see cref="Begin"/>, then <see cref="Receive"/> for each message of the
/// client, and send the output, until the result is <see cref="LoginStep.Done"/> or <see cref="LoginStep.Failed"/>. The
/// caller sends AuthenticationOk itself, after it has checked that the database exists and can be reached. Unknown
/// users are asked for a password like others, and get the error for a wrong one. One thread at a time; used once.
/// Comparing clear text with a SCRAM secret, and SCRAM with a clear-text secret, derives keys (a millisecond or more)
/// unless they are cached: see <see cref="WillDeriveKeys"/>.
/// </summary>
public sealed class FrontendLogin
{
    /// <summary>The logged reason for a login that no password can pass.</summary>
    private const string Md5SecretReason = "the user's stored secret is an MD5 hash, which SCRAM cannot use";

    private readonly LoginMethod _method;
    private readonly string _user;
    private readonly UserSecret _secret;
    private readonly FrontendLoginOptions _options;
    private readonly ChannelBinding? _offeredBinding;
    private byte[] _md5Salt = [];
    private ScramServer? _scram;
    private ExpectedMessage _expectedMessage = ExpectedMessage.Nothing;

    /// <param name="secret">The user's secret; <see cref="UserSecret.UnknownUser"/> if there is no such user.</param>
    /// <param name="offeredBinding">The TLS channel binding with which SCRAM-SHA-256-PLUS is offered; null for
    /// none.</param>
    public FrontendLogin(
        LoginMethod method,
        string user,
        UserSecret secret,
        FrontendLoginOptions options,
        ChannelBinding? offeredBinding = null
    )
    {
        _method = method == LoginMethod.Md5 && secret.Kind == SecretKind.Scram ? LoginMethod.ScramSha256 : method;
        _user = user;
        _secret = secret;
        _options = options;
        _offeredBinding = offeredBinding is { IsBound: true } ? offeredBinding : null;
    }

    private enum ExpectedMessage
    {
        Nothing,
        Password,
        SaslInitial,
        SaslFinal,
        Ended,
    }

    /// <summary>The method in use: SCRAM if md5 was requested and the secret is a SCRAM one.</summary>
    public LoginMethod Method => _method;

    public LoginFailure? Failure { get; private set; }

    /// <summary>
    /// After success, the keys to log in as this client to a server with the same SCRAM secret; null if the stored
    /// secret is of another kind.
    /// </summary>
    public ScramKeys? Keys { get; private set; }

    /// <summary>
    /// The next <see cref="Receive"/> may run the iterations of a SCRAM password. Do that off an event loop.
    /// </summary>
    public bool WillDeriveKeys =>
        _expectedMessage switch
        {
            ExpectedMessage.Password => _secret.Kind == SecretKind.Scram,
            ExpectedMessage.SaslInitial => _secret.Kind == SecretKind.Plain
                && !_secret.HasCachedVerifier(_user, _options),
            _ => false,
        };

    /// <summary>
    /// Writes the request for a password. For <see cref="LoginMethod.Trust"/>, the login is complete at once.
    /// </summary>
    public LoginStep Begin(IBufferWriter<byte> output)
    {
        if (_expectedMessage != ExpectedMessage.Nothing)
            throw new InvalidOperationException("The login has begun already.");
        switch (_method)
        {
            case LoginMethod.Trust:
                if (_secret.Kind == SecretKind.UnknownUser)
                    return Fail("\"trust\" authentication failed", "no such user", SqlState.InvalidAuthorization);
                return Succeed(null);
            case LoginMethod.Plain:
                BackendMessages.WriteAuthenticationCleartextPassword(output);
                _expectedMessage = ExpectedMessage.Password;
                return LoginStep.Continue;
            case LoginMethod.Md5:
                _md5Salt = RandomBuffer.GetBytes(4);
                BackendMessages.WriteAuthenticationMd5Password(output, _md5Salt);
                _expectedMessage = ExpectedMessage.Password;
                return LoginStep.Continue;
            default:
                if (_offeredBinding is null)
                    BackendMessages.WriteAuthenticationSasl(output, ScramMechanism.Sha256);
                else
                    BackendMessages.WriteAuthenticationSasl(output, ScramMechanism.Sha256Plus, ScramMechanism.Sha256);
                _expectedMessage = ExpectedMessage.SaslInitial;
                return LoginStep.Continue;
        }
    }

    /// <summary>Handles the client's next message.</summary>
    public LoginStep Receive(byte type, ReadOnlySpan<byte> body, IBufferWriter<byte> output)
    {
        if (_expectedMessage is ExpectedMessage.Nothing or ExpectedMessage.Ended)
            throw new InvalidOperationException("No message is expected.");
        if (type != (byte)FrontendCode.Password)
            return Fail("expected password response", "unexpected message", SqlState.ProtocolViolation);
        return _expectedMessage switch
        {
            ExpectedMessage.Password => CheckPassword(body),
            ExpectedMessage.SaslInitial => BeginSasl(body, output),
            _ => FinishSasl(body, output),
        };
    }

    private LoginStep CheckPassword(ReadOnlySpan<byte> body)
    {
        if (!PasswordMessage.TryParse(body, out var message))
            return Fail("invalid password packet", "malformed", SqlState.ProtocolViolation);
        if (message.Password.IsEmpty)
            return FailPassword("empty password");
        try
        {
            var isMatch =
                _method == LoginMethod.Md5 ? MatchesMd5(message.Password) : MatchesClearText(message.Password);
            return isMatch ? Succeed(Keys) : FailPassword("password does not match");
        }
        catch (CryptographicException exception)
        {
            return FailPassword(exception.Message);
        }
    }

    private bool MatchesMd5(ReadOnlySpan<byte> response)
    {
        // Hash even without a usable secret, so that timing does not reveal such users.
        var hash = _secret.Kind == SecretKind.Md5 ? _secret.Md5Hash : Md5Password.Hash(_user, _secret.Password);
        return Md5Password.Verify(hash!, _md5Salt, response) && _secret.Kind is SecretKind.Md5 or SecretKind.Plain;
    }

    private bool MatchesClearText(ReadOnlySpan<byte> password)
    {
        switch (_secret.Kind)
        {
            case SecretKind.Plain:
                return CryptographicOperations.FixedTimeEquals(password, _secret.Password);
            case SecretKind.Md5:
                return CryptographicOperations.FixedTimeEquals(
                    ToAscii(Md5Password.Hash(_user, password)),
                    ToAscii(_secret.Md5Hash!)
                );
            case SecretKind.Scram:
                Keys = _options.KeyCache.Verify(password, _secret.Verifier!);
                return Keys is not null;
            default:
                return false;
        }
    }

    private static byte[] ToAscii(string text) => Encoding.ASCII.GetBytes(text);

    private LoginStep BeginSasl(ReadOnlySpan<byte> body, IBufferWriter<byte> output)
    {
        if (!SaslInitialResponse.TryParse(body, out var message) || message.Data.IsNull)
            return FailSasl("malformed SASLInitialResponse");
        _scram = _secret.Kind switch
        {
            SecretKind.Scram => new ScramServer(_secret.Verifier!, _offeredBinding),
            SecretKind.Plain => new ScramServer(_secret.GetVerifier(_user, _options), _offeredBinding),
            _ => ScramServer.CreateMock(_options.Salts, _user, _options.Iterations, _offeredBinding),
        };
        if (!_scram.TryBegin(message.Mechanism, message.Data.Bytes, out var serverFirst))
            return FailSasl(_scram.Error!);
        BackendMessages.WriteAuthenticationSaslContinue(output, serverFirst);
        _expectedMessage = ExpectedMessage.SaslFinal;
        return LoginStep.Continue;
    }

    private LoginStep FinishSasl(ReadOnlySpan<byte> body, IBufferWriter<byte> output)
    {
        switch (_scram!.Finish(body, out var serverFinal))
        {
            case ScramResult.Accepted:
                BackendMessages.WriteAuthenticationSaslFinal(output, serverFinal);
                return Succeed(_secret.Kind == SecretKind.Scram ? _scram.Keys : null);
            case ScramResult.WrongPassword:
                var reason = _secret.Kind == SecretKind.Md5 ? Md5SecretReason : _scram.Error!;
                return Fail("SASL authentication failed", reason, SqlState.InvalidPassword);
            default:
                return FailSasl(_scram.Error!);
        }
    }

    private LoginStep FailSasl(string reason) => Fail("SASL authentication failed", reason, SqlState.ProtocolViolation);

    private LoginStep FailPassword(string reason) =>
        Fail("password authentication failed", reason, SqlState.InvalidPassword);

    private LoginStep Succeed(ScramKeys? keys)
    {
        _expectedMessage = ExpectedMessage.Ended;
        Keys = keys;
        return LoginStep.Done;
    }

    private LoginStep Fail(string message, string reason, string sqlState)
    {
        _expectedMessage = ExpectedMessage.Ended;
        Failure = new(message, sqlState) { Reason = reason };
        return LoginStep.Failed;
    }
}

/// <summary>The way in which a client has to prove its identity.</summary>
public enum LoginMethod
{
    /// <summary>By name only; the user must exist.</summary>
    Trust,

    /// <summary>With a password in clear text.</summary>
    Plain,

    /// <summary>With md5, or with SCRAM if the stored secret is a SCRAM one.</summary>
    Md5,
    ScramSha256,
}
