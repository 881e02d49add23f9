using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;

namespace Dcp.Wire.Authentication;

public sealed partial class BackendLogin
{
    private const string WrongTypeMessage = "wrong password type";

    private LoginStep Authenticate(AuthenticationMessage message, IBufferWriter<byte> output) =>
        message.Kind switch
        {
            _ when _stage == Stage.StartupSent && FindViolation(message) is { } violation => Fail(violation),
            AuthenticationKind.Ok => OnAuthenticationOk(),
            AuthenticationKind.CleartextPassword when _stage == Stage.StartupSent => SendPassword(output),
            AuthenticationKind.Md5Password when _stage == Stage.StartupSent => SendMd5(message.Data, output),
            AuthenticationKind.Sasl when _stage == Stage.StartupSent => BeginSasl(message.GetMechanisms(), output),
            AuthenticationKind.SaslContinue when _stage == Stage.SaslContinue => ContinueSasl(message.Data, output),
            AuthenticationKind.SaslFinal when _stage == Stage.SaslFinal => FinishSasl(message.Data),
            AuthenticationKind.CleartextPassword or AuthenticationKind.Md5Password or AuthenticationKind.Sasl => Fail(
                "authentication requested twice"
            ),
            AuthenticationKind.SaslContinue or AuthenticationKind.SaslFinal => Fail("SASL message out of order"),
            _ => Fail(
                string.Create(CultureInfo.InvariantCulture, $"unknown/unsupported auth method: {(int)message.Kind}")
            ),
        };

    /// <summary>Checks the server's first request, before any password is sent.</summary>
    private string? FindViolation(AuthenticationMessage message) =>
        message.Kind switch
        {
            AuthenticationKind.Ok => Policy.FindViolation(AuthMethods.NoPassword, isChannelBound: false),
            AuthenticationKind.CleartextPassword => Policy.FindViolation(AuthMethods.Password, isChannelBound: false),
            AuthenticationKind.Md5Password => Policy.FindViolation(AuthMethods.Md5, isChannelBound: false),
            AuthenticationKind.Sasl => Policy.FindViolation(
                AuthMethods.Scram,
                TrySelectBinding(message.GetMechanisms(), out var binding) && binding.IsBound
            ),
            _ => null,
        };

    private LoginStep OnAuthenticationOk()
    {
        // Once SCRAM has begun, the server has to prove its identity before its response counts.
        if (_stage is not (Stage.StartupSent or Stage.PasswordSent))
            return Fail("authentication ended out of order");
        _stage = Stage.Accepted;
        return LoginStep.Continue;
    }

    private LoginStep SendPassword(IBufferWriter<byte> output)
    {
        if (_credentials.Secret.Kind != SecretKind.Plain)
            return FailWrongPasswordType("cannot do clear-text authentication: no clear-text password is known");
        return WritePassword(output, WireText.GetString(_credentials.Secret.Password));
    }

    private LoginStep SendMd5(ReadOnlySpan<byte> salt, IBufferWriter<byte> output)
    {
        var secret = _credentials.Secret;
        try
        {
            var hash =
                secret.Kind == SecretKind.Plain ? Md5Password.Hash(_credentials.User, secret.Password) : secret.Md5Hash;
            return hash is null
                ? FailWrongPasswordType("cannot do MD5 authentication: wrong password type")
                : WritePassword(output, Md5Password.ComputeResponse(hash, salt));
        }
        catch (CryptographicException exception)
        {
            return Fail($"cannot do MD5 authentication: {exception.Message}");
        }
    }

    private LoginStep WritePassword(IBufferWriter<byte> output, string password)
    {
        FrontendMessages.WritePassword(output, password);
        (_stage, WasPasswordRequested) = (Stage.PasswordSent, true);
        return LoginStep.Continue;
    }

    private LoginStep BeginSasl(IReadOnlyList<string> mechanisms, IBufferWriter<byte> output)
    {
        if (!TrySelectBinding(mechanisms, out var binding))
            return Fail("none of the server's SASL authentication mechanisms are supported");
        var secret = _credentials.Secret;
        if (_credentials.Keys is { } keys)
            _scram = new(keys, binding);
        else if (secret.Kind == SecretKind.Plain)
            _scram = new(secret.Password, _keyCache, binding);
        else if (secret.Kind != SecretKind.Scram)
            return FailWrongPasswordType("cannot do SCRAM authentication: wrong password type");
        else
            return FailWrongPasswordType(
                "cannot do SCRAM authentication: password is SCRAM secret but client authentication did not "
                    + "provide SCRAM keys"
            );
        FrontendMessages.WriteSaslInitialResponse(output, _scram.Mechanism, _scram.CreateFirstMessage());
        (_stage, WasPasswordRequested) = (Stage.SaslContinue, true);
        return LoginStep.Continue;
    }

    /// <summary>
    /// Chooses the strongest mechanism that both sides support, and the channel binding flag that lets the server
    /// detect a downgrade.
    /// </summary>
    private bool TrySelectBinding(IReadOnlyList<string> mechanisms, [NotNullWhen(true)] out ChannelBinding? binding)
    {
        var localBinding = Policy.BindingMode == ChannelBindingMode.Disable ? ChannelBinding.None : _binding;
        binding = localBinding.IsBound && mechanisms.Contains(ScramMechanism.Sha256Plus) ? localBinding : null;
        if (binding is null && mechanisms.Contains(ScramMechanism.Sha256))
            binding = localBinding.IsBound ? ChannelBinding.NotOffered : localBinding;
        return binding is not null;
    }

    private LoginStep ContinueSasl(ReadOnlySpan<byte> data, IBufferWriter<byte> output)
    {
        if (!_scram!.TryContinue(data, out var clientFinal))
            return Fail(_scram.Error!);
        FrontendMessages.WriteSaslResponse(output, clientFinal);
        _stage = Stage.SaslFinal;
        return LoginStep.Continue;
    }

    private LoginStep FinishSasl(ReadOnlySpan<byte> data)
    {
        if (!_scram!.TryFinish(data))
            return Fail(_scram.Error!);
        _stage = Stage.PasswordSent;
        return LoginStep.Continue;
    }

    private LoginStep FailWrongPasswordType(string reason) => Fail(WrongTypeMessage, reason, isWrongPasswordType: true);
}
