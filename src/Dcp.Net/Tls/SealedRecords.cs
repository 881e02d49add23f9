using System.Buffers.Binary;

namespace Dcp.Net.Tls;

/// <summary>
/// TLS 1.3 records that dcp itself encrypts with the keys from the handshake, as the kernel's TLS does (RFC 9846, 5 and
/// 4.6). OpenSSL's state of the connection is not needed any more, which saves most of an idle connection's memory and
/// a third of the time for a record. As only two keys are left, another process can take the connection over.
/// </summary>
internal sealed class SealedRecords : TlsRecords
{
    /// <summary>
    /// The number of records after which dcp's key is renewed. AES-GCM allows 2^24.5 records of full size (RFC 9846,
    /// 5.5). The count continues in the next process.
    /// </summary>
    internal const ulong UsualKeyLife = 1UL << 24;

    /// <summary>The amount of data in a record, in bytes. Two records fill a large block.</summary>
    private const int Part = (16 * 1024) - TlsRecord.Header - 1 - TlsRecord.Tag;

    private const string TooLong = "TLS record is too long";

    private const byte Alert = 21;
    private const byte Handshake = 22;
    private const byte Data = 23;
    private const byte NewSessionTicket = 4;
    private const byte KeyUpdate = 24;
    private const int MessageHeader = 4;
    private const int LongestMessage = 128 * 1024;
    private const int MostWithoutData = 32;

    /// <summary>Long connections renew their keys from time to time, even while they are idle.</summary>
    private static readonly TimeSpan s_shortly = TimeSpan.FromSeconds(MostWithoutData);

    private readonly bool _isServer;
    private readonly RecordKey _reading;
    private readonly RecordKey _writing;
    private readonly ulong _keyLife;
    private byte[] _message = [];
    private int _withoutData;
    private long _withoutDataSince;
    private bool _owesKey;
    private bool _isEnded;

    /// <param name="isServer">The other end is a client.</param>
    /// <param name="keyLife">The number of records after which dcp's key is renewed.</param>
    internal SealedRecords(bool isServer, RecordKey reading, RecordKey writing, ulong keyLife = UsualKeyLife)
    {
        _isServer = isServer;
        _reading = reading;
        _writing = writing;
        _keyLife = keyLife;
    }

    internal override bool CanDescribe => _message.Length == 0 && !_isEnded && !_owesKey;

    /// <summary>
    /// Creates the records of a connection from another process. The secrets in the description are erased.
    /// </summary>
    internal static SealedRecords Of(TlsState state)
    {
        var suite = RecordSuite.Find(state.Suite) ?? throw new NotSupportedException($"{state.Suite} is not supported");
        SealedRecords records = new(
            state.IsServer,
            new RecordKey(suite, state.ReadingSecret, seals: false, state.Opened),
            new RecordKey(suite, state.WritingSecret, seals: true, state.Sealed)
        );
        state.Forget();
        return records;
    }

    internal override TlsState Describe(ReadOnlySpan<byte> input) =>
        new(
            _reading.Suite.Id,
            _isServer,
            _reading.Secret.ToArray(),
            _reading.Sequence,
            _writing.Secret.ToArray(),
            _writing.Sequence,
            input.ToArray()
        );

    internal override RecordContent Open(ReadOnlySpan<byte> record, Span<byte> target, Connection answer, out int count)
    {
        count = 0;
        var length = record.Length - TlsRecord.Header - TlsRecord.Tag;
        if (record[0] != Data)
            return Refuse(TlsAlert.UnexpectedMessage, "received an unencrypted record", answer);
        if (record.Length > TlsRecord.Header + TlsRecord.MaxSealed)
            return Refuse(TlsAlert.RecordOverflow, TooLong, answer);
        if (length < 1 || !_reading.Open(record, target))
            return Refuse(TlsAlert.BadRecordMac, "decryption failed or bad record mac", answer);
        if (length > TlsRecord.MaxPlain + 1)
            return Refuse(TlsAlert.RecordOverflow, TooLong, answer);

        // The type follows the content, and zeros may follow the type.
        var end = target[..length].LastIndexOfAnyExcept((byte)0);
        if (end < 0)
            return Refuse(TlsAlert.UnexpectedMessage, "received a record without a type", answer);
        if (target[end] == Data && _message.Length > 0)
            return Refuse(TlsAlert.UnexpectedMessage, "received data inside a handshake message", answer);
        if (target[end] == Data && end > 0)
        {
            count = end;
            _withoutData = 0;
            return RecordContent.Data;
        }

        if (IsIdleTalk(answer.Reactor))
            return Refuse(TlsAlert.UnexpectedMessage, "received too many records without data", answer);
        if (target[end] != Data && end == 0)
            return Refuse(TlsAlert.UnexpectedMessage, "received an empty record", answer);
        return target[end] switch
        {
            Data => RecordContent.Nothing,
            Alert => ReadAlert(target[..end], answer),
            Handshake => ReadMessages(target[..end], answer),
            _ => Refuse(TlsAlert.UnexpectedMessage, $"unexpected record type {target[end]}", answer),
        };
    }

    internal override void Reject(ReadOnlySpan<byte> input, Connection answer) =>
        _ = Refuse(
            input is [Data, 3, ..] ? TlsAlert.RecordOverflow : TlsAlert.UnexpectedMessage,
            "received data that is not a TLS record",
            answer
        );

    internal override bool Seal(ReadOnlySpan<byte> bytes, Connection to)
    {
        while (!bytes.IsEmpty)
        {
            if ((_owesKey || _writing.Sequence >= _keyLife) && !RenewOurs(to))
                return false;
            var part = bytes[..Math.Min(bytes.Length, Part)];
            if (!Write(Data, part, to))
                return false;
            bytes = bytes[part.Length..];
        }

        return true;
    }

    internal override void End(Connection to)
    {
        _isEnded = true;
        _ = Write(Alert, [TlsAlert.Warning, TlsAlert.CloseNotify], to);
    }

    public override void Dispose()
    {
        _reading.Dispose();
        _writing.Dispose();
    }

    private bool Write(byte type, ReadOnlySpan<byte> content, Connection to)
    {
        var size = TlsRecord.Header + content.Length + 1 + TlsRecord.Tag;
        var record = to.GetSpan(size)[..size];
        record[0] = Data;
        record[1] = record[2] = 3;
        BinaryPrimitives.WriteUInt16BigEndian(record[3..], (ushort)(size - TlsRecord.Header));
        content.CopyTo(record[TlsRecord.Header..]);
        record[TlsRecord.Header + content.Length] = type;
        if (!_writing.Seal(record))
        {
            Problem ??= "OpenSSL could not encrypt a record";
            return false;
        }

        to.Advance(size);
        return true;
    }

    private RecordContent ReadAlert(ReadOnlySpan<byte> alert, Connection answer)
    {
        if (alert.Length != 2)
            return Refuse(TlsAlert.DecodeError, "received a malformed alert", answer);
        if (alert[1] == TlsAlert.CloseNotify)
            return RecordContent.End;
        if (alert[1] == TlsAlert.UserCanceled)
            return RecordContent.Nothing;
        Problem ??= $"tlsv13 alert {TlsAlert.NameOf(alert[1])}";
        return RecordContent.Broken;
    }

    /// <summary>Detects many records without data in a row, which are an attempt to waste CPU time.</summary>
    private bool IsIdleTalk(Reactor reactor)
    {
        if (++_withoutData == 1)
            _withoutDataSince = reactor.Now;
        if (_withoutData <= MostWithoutData)
            return false;
        _withoutData = 0;
        return reactor.Elapsed(_withoutDataSince, reactor.Now) < s_shortly;
    }

    /// <summary>
    /// Handles messages after the handshake: a server's tickets, which are not used, and new keys. A message may span
    /// several records.
    /// </summary>
    private RecordContent ReadMessages(ReadOnlySpan<byte> part, Connection answer)
    {
        if (_message.Length > 0)
            part = _message = [.. _message, .. part];
        while (part.Length > 0)
        {
            if (part[0] != KeyUpdate && (_isServer || part[0] != NewSessionTicket))
                return Refuse(TlsAlert.UnexpectedMessage, $"unexpected message type {part[0]}", answer);
            if (part.Length < MessageHeader)
                break;
            var length = MessageHeader + (part[1] << 16 | part[2] << 8 | part[3]);
            if (part[0] == KeyUpdate ? length != MessageHeader + 1 : length > LongestMessage)
                return Refuse(TlsAlert.DecodeError, "invalid message length", answer);
            if (part.Length < length)
                break;
            if (part[0] == KeyUpdate && Renew(part, answer) is { } end)
                return end;
            part = part[length..];
        }

        _message = part.ToArray();
        return RecordContent.Nothing;
    }

    /// <summary>
    /// Handles a new key of the other end, which may also ask for one of dcp's. Null if there is no problem.
    /// </summary>
    private RecordContent? Renew(ReadOnlySpan<byte> update, Connection answer)
    {
        if (update.Length > MessageHeader + 1)
            return Refuse(TlsAlert.UnexpectedMessage, "received data with the old key after KeyUpdate", answer);
        if (update[MessageHeader] > 1)
            return Refuse(TlsAlert.IllegalParameter, "invalid KeyUpdate request", answer);
        _reading.Renew();
        if (update[MessageHeader] == 0 || _isEnded)
            return null;

        // If the other end does not read, the answer waits for the next data, and one answer is enough for all
        // requests.
        if (answer.IsCongested)
            _owesKey = true;
        else if (!RenewOurs(answer))
            return RecordContent.Broken;
        return null;
    }

    private bool RenewOurs(Connection to)
    {
        if (!Write(Handshake, [KeyUpdate, 0, 0, 1, 0], to))
            return false;
        _writing.Renew();
        _owesKey = false;
        return true;
    }

    private RecordContent Refuse(byte alert, string problem, Connection answer)
    {
        Problem ??= problem;
        if (!_isEnded)
            _ = Write(Alert, [TlsAlert.Fatal, alert], answer);
        return RecordContent.Broken;
    }
}
