using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class TraceParentTests
{
    private const string SampleTraceParent = "00-5bd66ef5095369c7b0d1f8f4bd33716a-c532cb4098ac3dd2-01";

    [Theory]
    [InlineData($"select 1 /*action='x',traceparent='{SampleTraceParent}',tracestate='a%3Db'*/")]
    [InlineData($"select '/*' from t /*traceparent='{SampleTraceParent}'*/;\n")]
    [InlineData($"/*traceparent='{SampleTraceParent}'*/ select 1")]
    [InlineData($"select 1 /* traceparent={SampleTraceParent} */\0\0\0")]
    public void A_traceparent_comment_gives_the_trace_and_span_ids(string sql)
    {
        var parent = Parse(sql);

        Assert.Equal("5bd66ef5095369c7b0d1f8f4bd33716a", $"{parent.TraceId:x32}");
        Assert.Equal("c532cb4098ac3dd2", $"{parent.SpanId:x16}");
        Assert.True(parent.IsSampled);
    }

    [Theory]
    [InlineData("select 1")]
    [InlineData("")]
    [InlineData("*/")]
    [InlineData("/*/")]
    [InlineData($"select '/*traceparent=''{SampleTraceParent}''*/'")]
    [InlineData($"select /*traceparent='{SampleTraceParent}'*/ 1")]
    [InlineData("select 1 /*traceparent='00-5bd66ef5095369c7b0d1f8f4bd33716a-c532cb4098ac3dd2'*/")]
    [InlineData("select 1 /*traceparent='00-00000000000000000000000000000000-c532cb4098ac3dd2-01'*/")]
    [InlineData("select 1 /*traceparent='00-5bd66ef5095369c7b0d1f8f4bd33716x-c532cb4098ac3dd2-01'*/")]
    public void Other_texts_have_no_trace_parent(string sql) => Assert.False(Parse(sql).IsPresent);

    [Fact]
    public void A_trace_without_the_sampled_flag_is_not_sampled() =>
        Assert.False(Parse($"/*traceparent='{SampleTraceParent[..^1]}0'*/").IsSampled);

    [Fact]
    public void Random_bytes_parse_without_throwing() =>
        Gen
            .Byte.Array[0, 100]
            .Seeded()
            .Sample(bytes =>
                TraceParent.Parse([.. "/*traceparent='"u8, .. bytes, .. "*/"u8]).SamplingValue is >= 0 and <= 1
            );

    private static TraceParent Parse(string sql) => TraceParent.Parse(Encoding.UTF8.GetBytes(sql));
}
