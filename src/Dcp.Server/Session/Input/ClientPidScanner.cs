using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the positions in a request that may contain the process id that a client was given at its login. These ids
/// have bit 30 set, which no process of a database has. So they have ten decimal digits, and the id of a server fits in
/// their place. Works on wire-format bytes.
/// </summary>
internal sealed class ClientPidScanner
{
    private const int PidDigits = 10;

    private readonly byte[] _messages;
    private readonly List<(int At, int Length, int Id)> _matches = [];

    private ClientPidScanner(byte[] messages) => _messages = messages;

    /// <summary>The id is a client's: no process of a database has it.</summary>
    internal static bool IsClientPid(long pid) => pid is >= 1 << 30 and <= int.MaxValue;

    /// <summary>The ids found, each once.</summary>
    internal IEnumerable<int> Pids => _matches.Select(match => match.Id).Distinct();

    /// <summary>An id is in the text of the unnamed statement, which may run again.</summary>
    internal bool IsInUnnamedStatement { get; private set; }

    /// <summary>The request, with the replaced ids.</summary>
    internal ReadOnlySpan<byte> Messages => _messages;

    /// <summary>Finds the ids in the next statement: a query, or the messages of a batch up to an Execute.</summary>
    internal static ClientPidScanner Scan(ReadOnlySpan<byte> request)
    {
        MessageCursor messages = new(request);
        FrontendCode lastType = default;
        while (
            lastType is not (FrontendCode.Execute or FrontendCode.Query or FrontendCode.Sync)
            && messages.TryRead(out var nextType, out _)
        )
            lastType = nextType;

        // After a Flush, the Execute may still be on its way.
        var mayExecute = lastType != FrontendCode.Sync;

        ClientPidScanner scanner = new(request[..^messages.Remaining.Length].ToArray());
        for (MessageCursor cursor = new(scanner.Messages); cursor.TryRead(out var type, out var body); )
            scanner.ScanMessage(type, body, scanner.Messages.Length - cursor.Remaining.Length, mayExecute);
        return scanner;
    }

    /// <summary>Replaces the id of a client with that of a server.</summary>
    internal void Replace(int clientPid, int serverPid)
    {
        foreach (var (offset, length, pid) in _matches)
        {
            if (pid != clientPid)
                continue;
            var span = _messages.AsSpan(offset, length);
            switch (length)
            {
                case sizeof(int):
                    BinaryPrimitives.WriteInt32BigEndian(span, serverPid);
                    break;
                case sizeof(long):
                    BinaryPrimitives.WriteInt64BigEndian(span, serverPid);
                    break;
                default:
                    Encoding.ASCII.GetBytes(serverPid.ToString(CultureInfo.InvariantCulture).PadLeft(PidDigits), span);
                    break;
            }
        }
    }

    /// <param name="end">The end of the body in <see cref="Messages"/>.</param>
    private void ScanMessage(FrontendCode type, ReadOnlySpan<byte> body, int end, bool mayExecute)
    {
        switch (type)
        {
            case FrontendCode.Query:
                ScanText(end - body.Length, end);
                break;
            case FrontendCode.Parse when mayExecute && body is [0, ..]:
                // A statement with a name, or one that runs later, could name a server that another client has by then.
                var previousCount = _matches.Count;
                ScanText(end - body.Length, end);
                IsInUnnamedStatement |= _matches.Count > previousCount;
                break;
            case FrontendCode.Bind when BindMessage.TryParse(body, out var bind):
                ScanParameters(bind.Parameters, bind.ParameterFormats);
                break;
        }
    }

    private void ScanText(int start, int end)
    {
        for (var offset = start; offset < end; offset++)
        {
            if (!IsWordByte(_messages[offset]))
                continue;
            var wordStart = offset;
            while (offset < end && IsWordByte(_messages[offset]))
                offset++;
            if (
                offset - wordStart == PidDigits
                && Utf8Parser.TryParse(_messages.AsSpan(wordStart, PidDigits), out long pid, out var bytesRead)
                && bytesRead == PidDigits
                && IsClientPid(pid)
            )
                _matches.Add((wordStart, PidDigits, (int)pid));
        }
    }

    /// <summary>Looks at the values of a Bind: text, or numbers of four or eight bytes.</summary>
    private void ScanParameters(WireValues values, FormatList formats)
    {
        var i = 0;
        foreach (var value in values)
        {
            var isBinary = formats.Count > 0 && formats[formats.Count == 1 ? 0 : i] != 0;
            i++;
            var length = value.Bytes.Length;
            if (!_messages.AsSpan().Overlaps(value.Bytes, out var offset))
                continue;
            if (!isBinary)
                ScanText(offset, offset + length);
            else if (length is sizeof(int) or sizeof(long))
                ScanBinaryValue(offset, length);
        }
    }

    private void ScanBinaryValue(int offset, int length)
    {
        var value = _messages.AsSpan(offset, length);
        var pid =
            length == sizeof(int)
                ? BinaryPrimitives.ReadInt32BigEndian(value)
                : BinaryPrimitives.ReadInt64BigEndian(value);
        if (IsClientPid(pid))
            _matches.Add((offset, length, (int)pid));
    }

    private static bool IsWordByte(byte value) =>
        value is >= (byte)'0' and <= (byte)'9' or (byte)'_' or (byte)'$' or >= 0x80
        || (value | 0x20) is >= (byte)'a' and <= (byte)'z';
}
