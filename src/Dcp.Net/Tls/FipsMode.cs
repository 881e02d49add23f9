namespace Dcp.Net.Tls;

/// <summary>
/// Tells whether this host only allows validated cryptography, according to its kernel or OpenSSL. Any thread.
/// </summary>
public static class FipsMode
{
    private static readonly Lazy<bool> s_isOn = new(() =>
        IsFlagFileSet("/proc/sys/crypto/fips_enabled") || OpenSsl.IsFips()
    );

    public static bool IsOn => s_isOn.Value;

    internal static bool IsFlagFileSet(string file) => KernelFile.Read(file) == "1";
}
