using System.Net.Security;
using System.Text;

namespace Dcp.Net.Tls;

/// <summary>
/// Queries the system's OpenSSL for the meaning of its lists of cipher suites (<c>HIGH:!aNULL</c>), because only it
/// knows its classes, and they change between versions. Only for versions up to TLS 1.2: suites of 1.3 are named
/// individually. Any thread.
/// </summary>
public static unsafe class SystemCiphers
{
    /// <summary>OpenSSL has all of these curves. Their names are separated by colons.</summary>
    public static bool HasCurves(string names)
    {
        if (OpenSsl.LoadError is not null)
            return false;
        var context = OpenSsl.NewContext(OpenSsl.TlsMethod());
        var isSupported = OpenSsl.TrySetCurves(context, names);
        OpenSsl.FreeContext(context);
        return isSupported;
    }

    /// <summary>The suites in OpenSSL's order. Null without OpenSSL, or if the text matches none.</summary>
    public static IReadOnlyList<TlsCipherSuite>? Expand(string cipherList)
    {
        if (OpenSsl.LoadError is not null)
            return null;
        var context = OpenSsl.NewContext(OpenSsl.TlsMethod());
        if (context == 0)
            return null;
        try
        {
            byte emptyString = 0;
            _ = OpenSsl.SetCiphers13(context, &emptyString);
            fixed (byte* text = Encoding.UTF8.GetBytes(cipherList + '\0'))
            {
                if (OpenSsl.SetCiphers(context, text) != 1)
                    return null;
            }

            var ciphers = OpenSsl.GetCiphers(context);
            return
            [
                .. Enumerable
                    .Range(0, OpenSsl.GetStackCount(ciphers))
                    .Select(i => (TlsCipherSuite)OpenSsl.GetSuiteId(OpenSsl.GetStackItem(ciphers, i))),
            ];
        }
        finally
        {
            OpenSsl.FreeContext(context);
        }
    }
}
