using System.Net.Security;
using System.Text;
using Dcp.Net.Tls;

namespace Dcp.Tests.Net.Tls;

/// <summary>Lengths that the peer chooses must not lead outside a buffer.</summary>
public sealed class TlsBoundsTests
{
    private const int Overhead = TlsRecord.HeaderSize + TlsRecord.TagSize;

    [Theory]
    [InlineData("\npostgresql", 1)]
    [InlineData("\u0002h2\npostgresql", 4)]
    [InlineData("", -1)]
    [InlineData("\u0002h2", -1)]
    [InlineData("\u0002h2\n", -1)]
    [InlineData("\npostgres", -1)]
    [InlineData("\u000bpostgresql2", -1)]
    [InlineData("\u000b\npostgresql", -1)]
    public void The_ALPN_search_stays_inside_the_client_s_list(string list, int offset) =>
        Assert.Equal(offset, SslEngine.FindProtocol(Encoding.ASCII.GetBytes(list), "postgresql"u8));

    [Theory]
    [InlineData(Overhead + 9)]
    [InlineData(Overhead - 1)]
    public void A_record_that_does_not_fit_its_target_is_not_decrypted(int recordLength)
    {
        using var key = CreateKey(encrypts: false);
        var memory = new byte[64];

        Assert.Throws<ArgumentOutOfRangeException>(() => key.Decrypt(new byte[recordLength], memory.AsSpan(0, 8)));
        Assert.Equal(new byte[64], memory);
    }

    [Fact]
    public void A_record_may_fill_its_target_exactly()
    {
        using var writeKey = CreateKey(encrypts: true);
        using var readKey = CreateKey(encrypts: false);
        var record = new byte[Overhead + 4];
        "ping"u8.CopyTo(record.AsSpan(TlsRecord.HeaderSize));
        var target = new byte[4];

        Assert.True(writeKey.Encrypt(record));
        Assert.True(readKey.Decrypt(record, target));
        Assert.Equal("ping"u8, target);
    }

    private static RecordKey CreateKey(bool encrypts) =>
        new(RecordSuite.Find(TlsCipherSuite.TLS_AES_128_GCM_SHA256)!, new byte[32], encrypts, sequence: 0);
}
