using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Dcp.Wire.Authentication;

/// <summary>
/// The client's part of one SCRAM-SHA-256 exchange (RFC 5802, 7677), for a login to a server: <see
/// cref="CreateFirstMessage"/>, <see cref="TryContinue"/>, <see cref="TryFinish"/>, each once and in this order. After
/// false, <see cref="Error"/> has the reason. One thread at a time.
/// </summary>
public sealed class ScramClient
{
    /// <summary>Limit of iterations that a server may require, because they run on dcp's CPU.</summary>
    public const int MaxIterations = 1_000_000;

    private readonly byte[]? _password;
    private readonly ScramKeyCache? _keyCache;
    private readonly ChannelBinding _binding;
    private readonly string _nonce;
    private readonly string _clientFirstBare;
    private ScramKeys? _keys;
    private byte[]? _authMessage;
    private Stage _stage = Stage.Initial;

    /// <summary>Logs in with a password.</summary>
    /// <param name="cache">The cache for derived keys; null to derive them each time.</param>
    public ScramClient(ReadOnlySpan<byte> password, ScramKeyCache? cache, ChannelBinding? binding = null)
        : this(binding, ScramReader.CreateNonce(), "")
    {
        _password = password.ToArray();
        _keyCache = cache;
    }

    /// <summary>
    /// Logs in with the keys from the same user's login to dcp. They are only valid for a server with the same salt and
    /// iterations.
    /// </summary>
    public ScramClient(ScramKeys keys, ChannelBinding? binding = null)
        : this(binding, ScramReader.CreateNonce(), "") => _keys = keys;

    /// <summary>With a given nonce and name, for published test vectors.</summary>
    internal ScramClient(string nonce, string user, ReadOnlySpan<byte> password)
        : this(ChannelBinding.None, nonce, user) => _password = password.ToArray();

    // PostgreSQL uses the user from the startup packet, and ignores the name in this message, which libpq leaves empty.
    private ScramClient(ChannelBinding? binding, string nonce, string user)
    {
        _binding = binding ?? ChannelBinding.None;
        _nonce = nonce;
        _clientFirstBare = $"n={user},r={nonce}";
    }

    private enum Stage
    {
        Initial,
        Continue,
        Finish,
        Done,
        Failed,
    }

    /// <summary>The mechanism's name for SASLInitialResponse.</summary>
    public string Mechanism => _binding.Mechanism;

    public string? Error { get; private set; }

    /// <summary>The server has proved that it knows the user's secret.</summary>
    public bool IsDone => _stage == Stage.Done;

    public byte[] CreateFirstMessage()
    {
        if (_stage != Stage.Initial)
            throw new InvalidOperationException("The exchange has begun already.");
        _stage = Stage.Continue;
        return StrictBase64.ToLatin1Bytes(_binding.Header + _clientFirstBare);
    }

    /// <summary>
    /// Answers the server's first message. Derives the keys unless they were given or cached: see
    /// <see cref="ScramKeys.Derive"/>.
    /// </summary>
    public bool TryContinue(ReadOnlySpan<byte> serverFirst, out byte[] clientFinal)
    {
        clientFinal = [];
        if (_stage != Stage.Continue)
            return Fail("out of order");
        if (ParseServerFirst(serverFirst, out var nonce, out var salt, out var iterations) is { } error)
            return Fail(error);
        _keys ??= _keyCache is null
            ? ScramKeys.Derive(_password, salt, iterations)
            : _keyCache.GetOrDerive(_password, salt, iterations);
        var withoutProof = $"c={_binding.Encode()},r={nonce}";
        _authMessage = ScramProof.BuildAuthMessage(
            _clientFirstBare,
            Encoding.Latin1.GetString(serverFirst),
            withoutProof
        );
        var proof = ScramProof.Xor(_keys.ClientKey, ScramProof.Sign(_keys.StoredKey, _authMessage));
        clientFinal = StrictBase64.ToLatin1Bytes($"{withoutProof},p={StrictBase64.Encode(proof)}");
        _stage = Stage.Finish;
        return true;
    }

    /// <summary><see cref="TryContinue"/> would run the iterations for this message.</summary>
    public bool WillDeriveKeys(ReadOnlySpan<byte> serverFirst)
    {
        if (
            _keys is not null
            || _stage != Stage.Continue
            || ParseServerFirst(serverFirst, out _, out var salt, out var iterations) is not null
        )
            return false;
        return _keyCache is null || !_keyCache.Contains(_password, salt, iterations);
    }

    /// <summary>Checks the server's signature, which only a server that knows the user's secret can create.</summary>
    public bool TryFinish(ReadOnlySpan<byte> serverFinal)
    {
        if (_stage != Stage.Finish)
            return Fail("out of order");
        if (!ScramReader.IsPlausible(serverFinal))
            return Fail("malformed server-final-message");
        ScramReader reader = new(serverFinal);
        if (!reader.TryReadAny(out var name, out var value))
            return Fail("malformed server-final-message");
        if (name == 'e')
            return Fail($"error received from server in SCRAM exchange: {value}");
        if (name != 'v' || !reader.AtEnd || !StrictBase64.TryDecodeKey(value, out var signature))
            return Fail("malformed server-final-message");
        if (!CryptographicOperations.FixedTimeEquals(signature, ScramProof.Sign(_keys!.ServerKey, _authMessage!)))
            return Fail("invalid server signature");
        _stage = Stage.Done;
        return true;
    }

    /// <summary>Reads the server's first message. Returns the error, or null.</summary>
    private string? ParseServerFirst(
        ReadOnlySpan<byte> serverFirst,
        out string nonce,
        out byte[] salt,
        out int iterations
    )
    {
        const string malformed = "malformed server-first-message";
        nonce = "";
        salt = [];
        iterations = 0;
        if (!ScramReader.IsPlausible(serverFirst))
            return malformed;
        ScramReader reader = new(serverFirst);
        if (!reader.TryRead('r', out nonce) || !ScramReader.IsPrintable(nonce))
            return malformed;
        // The server must extend the client's nonce. An unchanged one would allow a replay of an old exchange.
        if (nonce.Length <= _nonce.Length || !nonce.StartsWith(_nonce, StringComparison.Ordinal))
            return "invalid SCRAM response (nonce mismatch)";
        if (
            !reader.TryRead('s', out var encodedSalt)
            || !StrictBase64.TryDecode(encodedSalt, out salt)
            || salt.Length == 0
        )
            return "malformed SCRAM message (invalid salt)";
        if (
            !reader.TryRead('i', out var iterationsText)
            || !int.TryParse(iterationsText, NumberStyles.None, CultureInfo.InvariantCulture, out iterations)
            || iterations < 1
        )
            return "malformed SCRAM message (invalid iteration count)";
        if (iterations > MaxIterations)
            return $"the server requested {iterations} iterations, but the maximum is {MaxIterations}";
        return reader.AtEnd ? null : "malformed SCRAM message (garbage at end of server-first-message)";
    }

    private bool Fail(string error)
    {
        _stage = Stage.Failed;
        Error = error;
        return false;
    }
}
