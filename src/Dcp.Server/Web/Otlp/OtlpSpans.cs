using System.Buffers.Binary;
using Dcp.Server.Config;
using Dcp.Server.QueryStats;
using Dcp.Server.Sql;
using Dcp.Server.Web.Exporters;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// Writes calls of statements as an ExportTraceServiceRequest of OTLP 1, in protobuf. Names follow OpenTelemetry's
/// conventions for database clients; those that begin with <c>dcp</c> are dcp's own. Field numbers are those of
/// opentelemetry-proto's trace.proto.
/// </summary>
internal static class OtlpSpans
{
    private const ulong KindInternal = 1;
    private const ulong KindClient = 3;
    private const ulong StatusError = 2;

    /// <param name="resource">The description of the process.</param>
    internal static byte[] Write(
        IEnumerable<StatementSpan> spans,
        DcpConfig config,
        IEnumerable<KeyValuePair<string, string>> resource,
        string version
    ) => OtlpMessage.Write(spans.SelectMany(span => Encode(span, config)), resource, version);

    /// <summary>Encodes the statement's span, and a child span if it waited for a server.</summary>
    private static IEnumerable<ProtobufWriter> Encode(StatementSpan span, DcpConfig config)
    {
        Span<byte> traceId = stackalloc byte[16];
        if (span.Parent.IsPresent)
            BinaryPrimitives.WriteUInt128BigEndian(traceId, span.Parent.TraceId);
        else
            Random.Shared.NextBytes(traceId);
        var spanId = NewSpanId();
        var start = span.EndedAt - span.WaitTime - span.DatabaseTime - span.SendTime;
        var title = StatementTitle.Parse(span.Fingerprint.Bytes);
        var callSpan = BeginSpan(
            traceId,
            spanId,
            span.Parent.SpanId,
            title.Command.Length > 0 ? $"{title}" : "postgresql",
            KindClient
        );
        AddTimes(callSpan, start, span.EndedAt);
        foreach (var attribute in EncodeAttributes(span, title, config))
            callSpan.WriteMessage(9, attribute);
        if (span.ErrorSqlState is not null)
        {
            ProtobufWriter status = new();
            status.WriteUInt64(3, StatusError);
            callSpan.WriteMessage(15, status);
        }

        if (span.WaitTime <= TimeSpan.Zero)
            return [callSpan];
        var waitSpan = BeginSpan(traceId, NewSpanId(), spanId, "wait for a server", KindInternal);
        AddTimes(waitSpan, start, start + span.WaitTime);
        return [callSpan, waitSpan];
    }

    private static IEnumerable<ProtobufWriter> EncodeAttributes(
        StatementSpan span,
        StatementTitle title,
        DcpConfig config
    )
    {
        yield return OtlpMessage.KeyValue("db.system.name", span.DbSystemName);
        // The real database name, as in other clients' spans. The pool name below uses the entry's name.
        var entryName = span.Owner.Database;
        yield return OtlpMessage.KeyValue("db.namespace", config.FindDatabase(entryName)?.DbName ?? entryName);
        yield return OtlpMessage.KeyValue("db.query.text", span.Fingerprint.Text);
        if (title.Command.Length > 0)
        {
            yield return OtlpMessage.KeyValue("db.operation.name", title.Command);
            yield return OtlpMessage.KeyValue("db.query.summary", $"{title}");
        }

        yield return OtlpMessage.KeyValue("db.client.connection.pool.name", $"{span.Owner.Database}/{span.Owner.User}");
        yield return OtlpMessage.KeyValue("server.address", span.Host);
        if (span.Port > 0)
            yield return OtlpMessage.KeyValue("server.port", span.Port);
        yield return OtlpMessage.KeyValue("db.response.returned_rows", span.Rows);
        if (span.SendTime > TimeSpan.Zero)
            yield return OtlpMessage.KeyValue("dcp.send.duration", span.SendTime.TotalSeconds);
        if (span.ErrorSqlState is not { } sqlState)
            yield break;
        yield return OtlpMessage.KeyValue("error.type", sqlState.Length > 0 ? sqlState : "_OTHER");
        if (sqlState.Length > 0)
            yield return OtlpMessage.KeyValue("db.response.status_code", sqlState);
    }

    /// <param name="parentId">0 for none.</param>
    private static ProtobufWriter BeginSpan(
        ReadOnlySpan<byte> traceId,
        ulong id,
        ulong parentId,
        string name,
        ulong kind
    )
    {
        Span<byte> bytes = stackalloc byte[8];
        ProtobufWriter span = new();
        span.WriteBytes(1, traceId);
        BinaryPrimitives.WriteUInt64BigEndian(bytes, id);
        span.WriteBytes(2, bytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes, parentId);
        if (parentId != 0)
            span.WriteBytes(4, bytes);
        span.WriteString(5, name);
        span.WriteUInt64(6, kind);
        return span;
    }

    private static void AddTimes(ProtobufWriter span, DateTimeOffset start, DateTimeOffset end)
    {
        span.WriteFixed64(7, OtlpMessage.ToUnixNanoseconds(start));
        span.WriteFixed64(8, OtlpMessage.ToUnixNanoseconds(end));
    }

    private static ulong NewSpanId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);
}
