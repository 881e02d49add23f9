using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Config.Secrets;

/// <summary>
/// A password, or the secret stored instead of it. Never printed: <see cref="ToString"/> only returns its kind.
/// </summary>
public sealed class Secret : IEquatable<Secret>
{
    private const string ScramPrefix = "SCRAM-SHA-256$";
    private const int ScramKeyLength = 32;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    private UserSecret? _parsed;

    public Secret(string text)
    {
        Text = text;
        Kind = GetKind(text);
    }

    public StoredSecretKind Kind { get; }

    /// <summary>The stored text, including its prefix.</summary>
    public string Text { get; }

    /// <summary>The secret in the form that logins need. Parsed at the first login.</summary>
    internal UserSecret Parsed => _parsed ??= UserSecret.Parse(Text);

    /// <summary>The password is empty, which never allows a login.</summary>
    public bool IsEmpty => Text.Length == 0;

    /// <summary>
    /// The secret begins like a SCRAM secret but is not valid, and therefore counts as a plain password.
    /// </summary>
    internal bool IsMalformedScram =>
        Kind == StoredSecretKind.Plain && Text.StartsWith(ScramPrefix, StringComparison.Ordinal);

    public bool Equals(Secret? other) => other is not null && other.Text == Text;

    public override bool Equals(object? obj) => Equals(obj as Secret);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => $"{Kind} (hidden)";

    private static StoredSecretKind GetKind(string text)
    {
        if (
            text.Length == 35
            && text.StartsWith("md5", StringComparison.Ordinal)
            && !text.AsSpan(3).ContainsAnyExcept(HexDigits)
        )
            return StoredSecretKind.Md5;
        return IsScram(text) ? StoredSecretKind.ScramSha256 : StoredSecretKind.Plain;
    }

    private static bool IsScram(ReadOnlySpan<char> text)
    {
        if (!text.StartsWith(ScramPrefix, StringComparison.Ordinal))
            return false;
        text = text[ScramPrefix.Length..];
        var dollar = text.IndexOf('$');
        if (dollar < 0 || !TrySplitAtColon(text[..dollar], out var iterations, out var salt))
            return false;
        if (!TrySplitAtColon(text[(dollar + 1)..], out var storedKey, out var serverKey))
            return false;
        return int.TryParse(iterations, NumberStyles.None, CultureInfo.InvariantCulture, out var iterationCount)
            && iterationCount > 0
            && GetDecodedLength(salt) > 0
            && GetDecodedLength(storedKey) == ScramKeyLength
            && GetDecodedLength(serverKey) == ScramKeyLength;
    }

    private static bool TrySplitAtColon(
        ReadOnlySpan<char> text,
        out ReadOnlySpan<char> left,
        out ReadOnlySpan<char> right
    )
    {
        var colon = text.IndexOf(':');
        left = colon < 0 ? text : text[..colon];
        right = colon < 0 ? [] : text[(colon + 1)..];
        return colon >= 0;
    }

    private static int GetDecodedLength(ReadOnlySpan<char> base64) =>
        Base64.IsValid(base64, out var length) ? length : -1;
}
