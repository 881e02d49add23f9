using System.Net;
using System.Text;
using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Frontends;

namespace Dcp.Tests.Frontends;

public sealed class ProxyHeaderTests
{
    private static readonly Gen<IPEndPoint> s_ipv4EndPoints = Gen.Select(
        Gen.Byte.Array[4],
        Gen.UShort,
        (address, port) => new IPEndPoint(new IPAddress(address), port)
    );
    private static readonly Gen<IPEndPoint> s_ipv6EndPoints = Gen.Select(
        Gen.Byte.Array[16],
        Gen.UShort,
        (address, port) => new IPEndPoint(new IPAddress(address), port)
    );

    [Theory]
    [InlineData("2111000400000000", false)]
    [InlineData("2100000400000000", true)]
    public void A_binary_header_without_whole_addresses_names_no_client(string afterSignature, bool isValid)
    {
        byte[] header = [.. "\r\n\r\n\0\r\nQUIT\n"u8, .. Convert.FromHexString(afterSignature)];

        Assert.Equal(isValid, ProxyHeader.TryRead(header, out _, out var addresses));
        Assert.Null(addresses.Source);
    }

    [Theory]
    [InlineData(ProxyProtocol.V1)]
    [InlineData(ProxyProtocol.V2)]
    public void A_client_s_address_survives_a_destination_of_another_family(ProxyProtocol version)
    {
        var client = IPEndPoint.Parse("[2001:db8::7]:1");

        var header = ProxyHeader.Write(version, client, IPEndPoint.Parse("10.0.0.9:5432"));

        Assert.True(ProxyHeader.TryRead(header, out _, out var addresses));
        Assert.Equal((client, IPEndPoint.Parse("[::ffff:10.0.0.9]:5432")), (addresses.Source, addresses.Destination));
    }

    [Fact]
    public void A_written_header_is_read_back_only_when_complete() =>
        Gen.Select(
                Gen.OneOf(Gen.Select(s_ipv4EndPoints, s_ipv4EndPoints), Gen.Select(s_ipv6EndPoints, s_ipv6EndPoints)),
                Gen.Bool,
                Gen.Byte.Array[0, 40]
            )
            .Seeded()
            .Sample(
                (endPoints, isV2, rest) =>
                {
                    var header = ProxyHeader.Write(
                        isV2 ? ProxyProtocol.V2 : ProxyProtocol.V1,
                        endPoints.Item1,
                        endPoints.Item2
                    );
                    byte[] input = [.. header, .. rest];
                    for (var prefixLength = 0; prefixLength < header.Length; prefixLength++)
                    {
                        Assert.True(ProxyHeader.TryRead(input.AsSpan(0, prefixLength), out var partialLength, out _));
                        Assert.Equal(0, partialLength);
                    }

                    Assert.True(ProxyHeader.TryRead(input, out var length, out var addresses));
                    Assert.Equal(
                        (header.Length, endPoints.Item1, endPoints.Item2),
                        (length, addresses.Source, addresses.Destination)
                    );
                }
            );

    [Fact]
    public void Anything_is_read_or_rejected_without_an_exception() =>
        Gen.Select(Gen.Int[0, 4], Gen.Byte.Array[0, 300])
            .Seeded()
            .Sample(
                (prefixIndex, rest) =>
                {
                    string[] prefixes =
                    [
                        "",
                        "PROXY ",
                        "PROXY TCP4 ",
                        "\r\n\r\n\0\r\nQUIT\n",
                        "\r\n\r\n\0\r\nQUIT\n\u0021\u0011",
                    ];
                    byte[] input = [.. Encoding.Latin1.GetBytes(prefixes[prefixIndex]), .. rest];
                    if (ProxyHeader.TryRead(input, out var length, out _))
                        Assert.InRange(length, 0, input.Length);
                }
            );

    [Theory]
    [InlineData("PROXY UNKNOWN\r\n", true)]
    [InlineData("PROXY UNKNOWN ffff:f...f:ffff ffff:f...f:ffff 65535 65535\r\n", true)]
    [InlineData("PROXY TCP4 1.2.3.4 5.6.7.8 1 70000\r\n", false)]
    [InlineData("PROXY TCP4 ::1 ::1 1 2\r\n", false)]
    [InlineData("PROXY TCP4 1.2.3.4 5.6.7.8 1\r\n", false)]
    [InlineData("PROXY TCP4 1.4 5.8 1 7\r\n", false)]
    [InlineData("PROXY TCP4 010.0.0.1 5.6.7.8 1 2\r\n", false)]
    [InlineData("PROXY TCP4 0x7f.0.0.1 5.6.7.8 1 2\r\n", false)]
    [InlineData("PROXY TCP4 1.2.3.4 5.6.7.8 1\0 2\r\n", false)]
    [InlineData("PROXY TCP6 [::1]:80 ::1 1 2\r\n", false)]
    [InlineData("PROXY TCP6 2001:0DB8:0:0:0:0:0:1 ::ffff:10.0.0.1 1 2\r\n", true)]
    [InlineData("PROXY TCP6 fe80::1%2 fe80::2%eth0 1 2\r\n", true)]
    [InlineData("proxy TCP4 1.2.3.4 5.6.7.8 1 2\r\n", false)]
    public void V1_headers_are_validated_as_the_protocol_specifies(string line, bool isValid) =>
        Assert.Equal(isValid, ProxyHeader.TryRead(Encoding.ASCII.GetBytes(line), out _, out _));

    [Fact]
    public void A_line_that_does_not_end_is_rejected() =>
        Assert.False(ProxyHeader.TryRead(Encoding.ASCII.GetBytes("PROXY " + new string('1', 120)), out _, out _));

    [Fact]
    public void A_Unix_client_has_no_address_in_its_header() =>
        Assert.Equal(
            "PROXY UNKNOWN\r\n"u8.ToArray(),
            ProxyHeader.Write(ProxyProtocol.V1, null, new IPEndPoint(IPAddress.Loopback, 1))
        );
}
