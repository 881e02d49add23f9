namespace Dcp.Tests.Web;

/// <summary>
/// Reads an ExportMetricsServiceRequest or ExportTraceServiceRequest strictly: each field must be one of
/// opentelemetry-proto 1.x's message, with its wire type. Written from the published .proto files and independently of
/// dcp's writer.
/// </summary>
internal static class OtlpReader
{
    private enum FieldEncoding
    {
        Varint,
        Fixed64,
        Text,
        Bytes,
        Packed,
        Message,
    }

    private static readonly Dictionary<
        string,
        Dictionary<int, (string Name, FieldEncoding FieldEncoding, string Type)>
    > s_fieldsByMessage = new()
    {
        ["ExportMetricsServiceRequest"] = new()
        {
            [1] = ("resource_metrics", FieldEncoding.Message, "ResourceMetrics"),
        },
        ["ResourceMetrics"] = new()
        {
            [1] = ("resource", FieldEncoding.Message, "Resource"),
            [2] = ("scope_metrics", FieldEncoding.Message, "ScopeMetrics"),
            [3] = ("schema_url", FieldEncoding.Text, ""),
        },
        ["ExportTraceServiceRequest"] = new() { [1] = ("resource_spans", FieldEncoding.Message, "ResourceSpans") },
        ["ResourceSpans"] = new()
        {
            [1] = ("resource", FieldEncoding.Message, "Resource"),
            [2] = ("scope_spans", FieldEncoding.Message, "ScopeSpans"),
            [3] = ("schema_url", FieldEncoding.Text, ""),
        },
        ["ScopeSpans"] = new()
        {
            [1] = ("scope", FieldEncoding.Message, "InstrumentationScope"),
            [2] = ("spans", FieldEncoding.Message, "Span"),
            [3] = ("schema_url", FieldEncoding.Text, ""),
        },
        ["Span"] = new()
        {
            [1] = ("trace_id", FieldEncoding.Bytes, ""),
            [2] = ("span_id", FieldEncoding.Bytes, ""),
            [3] = ("trace_state", FieldEncoding.Text, ""),
            [4] = ("parent_span_id", FieldEncoding.Bytes, ""),
            [5] = ("name", FieldEncoding.Text, ""),
            [6] = ("kind", FieldEncoding.Varint, ""),
            [7] = ("start_time_unix_nano", FieldEncoding.Fixed64, ""),
            [8] = ("end_time_unix_nano", FieldEncoding.Fixed64, ""),
            [9] = ("attributes", FieldEncoding.Message, "KeyValue"),
            [15] = ("status", FieldEncoding.Message, "Status"),
        },
        ["Status"] = new() { [2] = ("message", FieldEncoding.Text, ""), [3] = ("code", FieldEncoding.Varint, "") },
        ["Resource"] = new()
        {
            [1] = ("attributes", FieldEncoding.Message, "KeyValue"),
            [2] = ("dropped_attributes_count", FieldEncoding.Varint, ""),
        },
        ["ScopeMetrics"] = new()
        {
            [1] = ("scope", FieldEncoding.Message, "InstrumentationScope"),
            [2] = ("metrics", FieldEncoding.Message, "Metric"),
            [3] = ("schema_url", FieldEncoding.Text, ""),
        },
        ["InstrumentationScope"] = new()
        {
            [1] = ("name", FieldEncoding.Text, ""),
            [2] = ("version", FieldEncoding.Text, ""),
            [3] = ("attributes", FieldEncoding.Message, "KeyValue"),
        },
        ["KeyValue"] = new()
        {
            [1] = ("key", FieldEncoding.Text, ""),
            [2] = ("value", FieldEncoding.Message, "AnyValue"),
        },
        ["AnyValue"] = new()
        {
            [1] = ("string_value", FieldEncoding.Text, ""),
            [2] = ("bool_value", FieldEncoding.Varint, ""),
            [3] = ("int_value", FieldEncoding.Varint, ""),
            [4] = ("double_value", FieldEncoding.Fixed64, ""),
        },
        ["Metric"] = new()
        {
            [1] = ("name", FieldEncoding.Text, ""),
            [2] = ("description", FieldEncoding.Text, ""),
            [3] = ("unit", FieldEncoding.Text, ""),
            [5] = ("gauge", FieldEncoding.Message, "Gauge"),
            [7] = ("sum", FieldEncoding.Message, "Sum"),
            [9] = ("histogram", FieldEncoding.Message, "Histogram"),
            [10] = ("exponential_histogram", FieldEncoding.Message, "ExponentialHistogram"),
        },
        ["Gauge"] = new() { [1] = ("data_points", FieldEncoding.Message, "NumberDataPoint") },
        ["Sum"] = new()
        {
            [1] = ("data_points", FieldEncoding.Message, "NumberDataPoint"),
            [2] = ("aggregation_temporality", FieldEncoding.Varint, ""),
            [3] = ("is_monotonic", FieldEncoding.Varint, ""),
        },
        ["ExponentialHistogram"] = new()
        {
            [1] = ("data_points", FieldEncoding.Message, "ExponentialHistogramDataPoint"),
            [2] = ("aggregation_temporality", FieldEncoding.Varint, ""),
        },
        ["NumberDataPoint"] = new()
        {
            [2] = ("start_time_unix_nano", FieldEncoding.Fixed64, ""),
            [3] = ("time_unix_nano", FieldEncoding.Fixed64, ""),
            [4] = ("as_double", FieldEncoding.Fixed64, "double"),
            [6] = ("as_int", FieldEncoding.Fixed64, ""),
            [7] = ("attributes", FieldEncoding.Message, "KeyValue"),
            [8] = ("flags", FieldEncoding.Varint, ""),
        },
        ["ExponentialHistogramDataPoint"] = new()
        {
            [1] = ("attributes", FieldEncoding.Message, "KeyValue"),
            [2] = ("start_time_unix_nano", FieldEncoding.Fixed64, ""),
            [3] = ("time_unix_nano", FieldEncoding.Fixed64, ""),
            [4] = ("count", FieldEncoding.Fixed64, ""),
            [5] = ("sum", FieldEncoding.Fixed64, "double"),
            [6] = ("scale", FieldEncoding.Varint, "zigzag"),
            [7] = ("zero_count", FieldEncoding.Fixed64, ""),
            [8] = ("positive", FieldEncoding.Message, "Buckets"),
            [9] = ("negative", FieldEncoding.Message, "Buckets"),
            [10] = ("flags", FieldEncoding.Varint, ""),
            [12] = ("min", FieldEncoding.Fixed64, "double"),
            [13] = ("max", FieldEncoding.Fixed64, "double"),
            [14] = ("zero_threshold", FieldEncoding.Fixed64, "double"),
        },
        ["Buckets"] = new()
        {
            [1] = ("offset", FieldEncoding.Varint, "zigzag"),
            [2] = ("bucket_counts", FieldEncoding.Packed, ""),
        },
    };

    internal static OtlpNode Read(ReadOnlySpan<byte> request) => Read("ExportMetricsServiceRequest", request);

    internal static OtlpNode ReadSpans(ReadOnlySpan<byte> request) => Read("ExportTraceServiceRequest", request);

    private static OtlpNode Read(string messageType, ReadOnlySpan<byte> bytes)
    {
        OtlpNode node = new();
        foreach (var (number, wireType, value, content) in ProtobufReader.ReadRawFields(bytes))
        {
            Assert.True(
                s_fieldsByMessage[messageType].TryGetValue(number, out var field),
                $"{messageType} has no field {number}"
            );
            var expectedWireType = field.FieldEncoding switch
            {
                FieldEncoding.Varint => 0,
                FieldEncoding.Fixed64 => 1,
                _ => 2,
            };
            Assert.True(wireType == expectedWireType, $"{messageType}.{field.Name} has wire type {wireType}");
            object decodedValue = field switch
            {
                (_, FieldEncoding.Message, var type) => Read(type, content),
                (_, FieldEncoding.Text, _) => new System.Text.UTF8Encoding(false, throwOnInvalidBytes: true).GetString(
                    content
                ),
                (_, FieldEncoding.Bytes, _) => content,
                (_, FieldEncoding.Packed, _) => ProtobufReader.ReadPackedUnsigned(content),
                (_, FieldEncoding.Varint, "zigzag") => ProtobufReader.DecodeZigZag(value),
                (_, FieldEncoding.Fixed64, "double") => BitConverter.UInt64BitsToDouble(value),
                _ => value,
            };
            node.Add(field.Name, decodedValue);
        }

        return node;
    }
}
