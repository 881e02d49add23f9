using System.Buffers;
using System.Text;
using CsCheck;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Session;

public sealed class ClientPidScannerTests
{
    private const int ClientPid = 1342177280;

    [Theory]
    [InlineData("select pg_terminate_backend(1342177280)", "select pg_terminate_backend(      4711)")]
    [InlineData("select f('1342177280', 1342177280);", "select f('      4711',       4711);")]
    [InlineData("select a1342177280, 1342177280e0, 13421772800, $1342177280", null)]
    [InlineData("select 1342177281, 4294967295, 0342177280", null)]
    public void A_pid_in_a_query_is_replaced_only_as_a_whole_number(string sql, string? expected) =>
        Assert.Equal(expected ?? sql, ReplacePids(output => FrontendMessages.WriteQuery(output, sql)));

    [Fact]
    public void A_Parse_is_rewritten_only_if_unnamed_and_executed_in_the_same_batch()
    {
        const string Sql = "select 1342177280";
        Assert.Contains("select       4711", ReplacePidsInBatch("", Sql, withExecute: true), StringComparison.Ordinal);
        Assert.Contains(Sql, ReplacePidsInBatch("", Sql, withExecute: false), StringComparison.Ordinal);
        Assert.Contains(Sql, ReplacePidsInBatch("name", Sql, withExecute: true), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "1342177280", "      4711")]
    [InlineData(0, "{7,1342177280}", "{7,      4711}")]
    [InlineData(0, "P\0\0\0", "P\0\0\0")]
    [InlineData(1, "P\0\0\0", "\0\0\u0012g")]
    [InlineData(1, "\0\0\0\0P\0\0\0", "\0\0\0\0\0\0\u0012g")]
    [InlineData(1, "1342177280", "1342177280")]
    public void A_pid_in_a_Bind_parameter_is_replaced_according_to_its_format(
        short format,
        string value,
        string expected
    )
    {
        byte[]?[] values = [null, Encoding.Latin1.GetBytes(value), Encoding.Latin1.GetBytes(value)];
        short[] formats = format == 0 ? [] : [format];

        var replaced = ReplacePids(output => FrontendMessages.WriteBind(output, "", "s", formats, values, [1]));

        Assert.Equal(2, replaced.Split(expected).Length - 1);
    }

    [Fact]
    public void Scanning_random_bytes_never_throws() =>
        Gen.Byte[0, 12]
            .Array[0, 60]
            .Seeded()
            .Sample(bytes => ClientPidScanner.Scan([(byte)'B', 0, 0, 0, 60, .. bytes]).Pids.Count() >= 0);

    private static string ReplacePidsInBatch(string name, string sql, bool withExecute) =>
        ReplacePids(output =>
        {
            FrontendMessages.WriteParse(output, name, sql);
            if (withExecute)
                FrontendMessages.WriteExecute(output, ""u8);
            else
                FrontendMessages.WriteSync(output);
        });

    /// <summary>
    /// Returns the messages with the client's pid replaced, and asserts that their length is unchanged.
    /// </summary>
    private static string ReplacePids(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        var scanner = ClientPidScanner.Scan(output.WrittenSpan);
        scanner.Replace(ClientPid, 4711);
        Assert.Equal(output.WrittenCount, scanner.Messages.Length);
        return Encoding.Latin1.GetString(scanner.Messages).TrimEnd('\0')[(output.WrittenSpan[0] == 'Q' ? 5 : 0)..];
    }
}
