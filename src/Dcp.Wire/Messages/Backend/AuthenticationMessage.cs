using System.Text;

namespace Dcp.Wire;

/// <summary>Authentication: a kind, and data whose meaning depends on it.</summary>
public readonly ref struct AuthenticationMessage
{
    public AuthenticationKind Kind { get; private init; }

    /// <summary>
    /// The salt for md5 (4 bytes), the mechanism's message for SASL and GSS, the list of <see cref="GetMechanisms"/>;
    /// otherwise empty.
    /// </summary>
    public ReadOnlySpan<byte> Data { get; private init; }

    /// <summary>Unknown kinds are kept, with their data.</summary>
    public static bool TryParse(ReadOnlySpan<byte> body, out AuthenticationMessage message)
    {
        message = default;
        WireReader reader = new(body);
        if (!reader.TryReadInt32(out var kind) || !IsWellFormed((AuthenticationKind)kind, reader.Rest))
            return false;
        message = new() { Kind = (AuthenticationKind)kind, Data = reader.Rest };
        return true;
    }

    /// <summary>The offered SASL mechanisms, best first; empty for another kind.</summary>
    public IReadOnlyList<string> GetMechanisms()
    {
        List<string> list = [];
        WireReader reader = new(Kind == AuthenticationKind.Sasl ? Data : default);
        while (reader.TryReadCString(out var name) && !name.IsEmpty)
            list.Add(Encoding.UTF8.GetString(name));
        return list;
    }

    private static bool IsWellFormed(AuthenticationKind kind, ReadOnlySpan<byte> data) =>
        kind switch
        {
            AuthenticationKind.Ok or AuthenticationKind.CleartextPassword or AuthenticationKind.KerberosV5 =>
                data.IsEmpty,
            AuthenticationKind.Gss or AuthenticationKind.Sspi or AuthenticationKind.ScmCredential => data.IsEmpty,
            AuthenticationKind.Md5Password => data.Length == 4,
            AuthenticationKind.Sasl => IsMechanismList(data),
            _ => true,
        };

    private static bool IsMechanismList(ReadOnlySpan<byte> data)
    {
        WireReader reader = new(data);
        while (reader.TryReadCString(out var name))
        {
            if (name.IsEmpty)
                return reader.AtEnd;
        }
        return false;
    }
}
