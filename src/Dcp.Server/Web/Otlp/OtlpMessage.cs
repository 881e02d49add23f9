using Dcp.Server.Web.Exporters;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// The parts that OTLP's messages have in common, in protobuf. The requests for metrics and for spans have the same
/// field numbers, down to the metric or span.
/// </summary>
internal static class OtlpMessage
{
    internal const string ContentType = "application/x-protobuf";

    private const string SchemaUrl = "https://opentelemetry.io/schemas/1.38.0";

    /// <param name="items">Metrics or spans.</param>
    /// <param name="resource">The description of the process.</param>
    internal static byte[] Write(
        IEnumerable<ProtobufWriter> items,
        IEnumerable<KeyValuePair<string, string>> resource,
        string version
    )
    {
        ProtobufWriter scope = new();
        scope.WriteString(1, "dcp");
        scope.WriteString(2, GetVersionNumber(version));
        ProtobufWriter scopeMessage = new();
        scopeMessage.WriteMessage(1, scope);
        foreach (var item in items)
            scopeMessage.WriteMessage(2, item);
        scopeMessage.WriteString(3, SchemaUrl);

        ProtobufWriter attributes = new();
        foreach (var (name, value) in resource)
            attributes.WriteMessage(1, KeyValue(name, value));
        ProtobufWriter resourceMessage = new();
        resourceMessage.WriteMessage(1, attributes);
        resourceMessage.WriteMessage(2, scopeMessage);
        resourceMessage.WriteString(3, SchemaUrl);
        ProtobufWriter request = new();
        request.WriteMessage(1, resourceMessage);
        return request.Written.ToArray();
    }

    /// <summary>The number in <c>dcp 1.2.3</c>, which the commit may follow.</summary>
    internal static string GetVersionNumber(string version) => version.Split(' ')[1];

    internal static ProtobufWriter KeyValue(string name, string value) =>
        KeyValue(name, anyValue => anyValue.WriteString(1, value));

    internal static ProtobufWriter KeyValue(string name, long value) =>
        KeyValue(name, anyValue => anyValue.WriteUInt64(3, (ulong)value));

    internal static ProtobufWriter KeyValue(string name, double value) =>
        KeyValue(name, anyValue => anyValue.WriteDouble(4, value));

    /// <summary>Nanoseconds since the Unix epoch.</summary>
    internal static ulong ToUnixNanoseconds(DateTimeOffset time) =>
        (ulong)(time - DateTimeOffset.UnixEpoch).Ticks * 100;

    private static ProtobufWriter KeyValue(string name, Action<ProtobufWriter> writeValue)
    {
        ProtobufWriter value = new();
        writeValue(value);
        ProtobufWriter pair = new();
        pair.WriteString(1, name);
        pair.WriteMessage(2, value);
        return pair;
    }
}
