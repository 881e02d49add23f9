namespace Dcp.Server.Session;

/// <summary>The depth of a search (RFC 4511, 4.5.1.2). The values are those of the protocol.</summary>
internal enum LdapScope : byte
{
    Base = 0,
    One = 1,
    Sub = 2,
}
