using System.Buffers;
using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Sends the ParameterStatus messages of a login. There are about twenty, and the clients of an application get the
/// same ones, so the last few sets stay encoded. One for each reactor.
/// </summary>
internal sealed class WelcomeMessages
{
    private readonly EncodedMessages?[] _recentEncodings = new EncodedMessages?[8];
    private int _lastWrittenIndex;

    internal void Write(ClientSession session, in WelcomeValues values)
    {
        var encoded = GetOrEncode(values);
        session.Connection.Write(encoded.Bytes.WrittenSpan);
        (session.ToClient.ReportedSuperuser, session.ToClient.IsReportedStandby) = (
            encoded.SuperuserValue,
            encoded.IsStandby
        );
    }

    private EncodedMessages GetOrEncode(in WelcomeValues values)
    {
        foreach (var cached in _recentEncodings)
        {
            if (cached is not null && cached.Values.IsSameAs(values))
                return cached;
        }

        _lastWrittenIndex = (_lastWrittenIndex + 1) % _recentEncodings.Length;
        var bytes = _recentEncodings[_lastWrittenIndex]?.Bytes ?? new ArrayBufferWriter<byte>();

        // If a value cannot be encoded, no entry may be left with half of the messages.
        _recentEncodings[_lastWrittenIndex] = null;
        return _recentEncodings[_lastWrittenIndex] = Encode(values, bytes);
    }

    private static EncodedMessages Encode(in WelcomeValues values, ArrayBufferWriter<byte> bytes)
    {
        bytes.ResetWrittenCount();
        var (superuserValue, isStandby) = ((string?)null, false);
        foreach (var (name, defaultValue) in values.Reported)
        {
            if (
                name
                is ParameterValues.PoolerVersionParameter
                    or ParameterValues.PoolerModeParameter
                    or ParameterValues.PoolerMaxStatementsParameter
            )
                continue;
            var value = name switch
            {
                ParameterValues.SuperuserParameter => superuserValue = values.SuperuserValue ?? defaultValue,
                TargetRole.HotStandbyParameter when values.InRecovery is { } inRecovery => inRecovery ? "on" : "off",
                _ => values.Parameters[name] ?? defaultValue,
            };
            isStandby |= name == TargetRole.HotStandbyParameter && value == "on";
            BackendMessages.WriteParameterStatus(bytes, name, value);
        }

        // These tell drivers that there is a pooler, and which of their features it supports.
        var modeText = ValueKinds.PoolMode.Format(values.Mode);
        var maxStatementsText = values.MaxStatements.ToString(CultureInfo.InvariantCulture);
        BackendMessages.WriteParameterStatus(bytes, ParameterValues.PoolerVersionParameter, PgBouncerVersion.Number);
        BackendMessages.WriteParameterStatus(bytes, ParameterValues.PoolerModeParameter, modeText);
        BackendMessages.WriteParameterStatus(bytes, ParameterValues.PoolerMaxStatementsParameter, maxStatementsText);
        return new EncodedMessages(values, bytes, superuserValue, isStandby);
    }

    private sealed record EncodedMessages(
        WelcomeValues Values,
        ArrayBufferWriter<byte> Bytes,
        string? SuperuserValue,
        bool IsStandby
    );
}

/// <summary>The values from which <see cref="WelcomeMessages"/> are made.</summary>
/// <param name="Reported">The parameters that servers report, in their order. The list does not change.</param>
/// <param name="Parameters">The client's own values, which take precedence.</param>
/// <param name="SuperuserValue">The value of is_superuser; null for the reported one.</param>
/// <param name="InRecovery">The value of in_hot_standby; null for the reported one.</param>
/// <param name="MaxStatements">The value of max_prepared_statements.</param>
internal readonly record struct WelcomeValues(
    IReadOnlyList<KeyValuePair<string, string>> Reported,
    ParameterValues Parameters,
    string? SuperuserValue,
    bool? InRecovery,
    PoolMode Mode,
    int MaxStatements
)
{
    internal bool IsSameAs(in WelcomeValues other) =>
        ReferenceEquals(Parameters, other.Parameters)
        && ReferenceEquals(Reported, other.Reported)
        && (SuperuserValue, InRecovery, Mode, MaxStatements)
            == (other.SuperuserValue, other.InRecovery, other.Mode, other.MaxStatements);
}
