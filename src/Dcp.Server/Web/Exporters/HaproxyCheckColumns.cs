using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Web.Exporters;

/// <summary>The values in HAProxy's columns about the checks of a server, and of its agent.</summary>
internal static class HaproxyCheckColumns
{
    internal static void Add(Dictionary<string, string> row, TargetState target)
    {
        if (target.Health?.Report is { } report)
            AddCheck(row, target, report);
        if (target.Entry.Check.AgentPort is not null)
            AddAgent(row, target);
    }

    private static void AddCheck(Dictionary<string, string> row, TargetState target, HealthReport report)
    {
        row["chkfail"] = Number(report.FailuresWhileUp);
        row["chkdown"] = Number(target.Uptime.DownCount);
        row["downtime"] = Number((long)target.Uptime.Downtime.TotalSeconds);
        row["check_rise"] = Number(target.Entry.Check.Rise);
        row["check_fall"] = Number(target.Entry.Check.Fall);
        row["check_health"] = Number(report.Score);
        row["check_status"] = report.LastResult?.Code ?? "INI";
        row["check_desc"] = Describe(row["check_status"]);
        if (report.LastResult is not { } lastResult)
            return;
        row["check_duration"] = Number((long)lastResult.Duration.TotalMilliseconds);
        row["check_code"] = GetCode(lastResult, target.Entry.Check.Method.Kind);
        row["last_chk"] = lastResult.Info;
    }

    /// <summary>Adds the agent's columns. Rise and fall are 1, because a single reply changes the state.</summary>
    private static void AddAgent(Dictionary<string, string> row, TargetState target)
    {
        row["agent_rise"] = row["agent_fall"] = "1";
        row["agent_health"] = target.AgentReport?.IsUp == false ? "0" : "1";
        row["agent_status"] = target.LastAgentResult?.Code ?? "INI";
        row["agent_desc"] = Describe(row["agent_status"]);
        if (target.LastAgentResult is not { } lastResult)
            return;
        row["agent_duration"] = Number((long)lastResult.Duration.TotalMilliseconds);
        row["agent_code"] = GetCode(lastResult, CheckKind.Tcp);
        row["last_agt"] = lastResult.Info;
    }

    /// <summary>The HTTP status. For other protocols, 0 if the response was understood, otherwise empty.</summary>
    private static string GetCode(CheckResult result, CheckKind kind)
    {
        if (result.Code is not ("L7OK" or "L7OKC" or "L7STS"))
            return "";
        return
            kind == CheckKind.Http
            && result.Info.Length >= 3
            && int.TryParse(result.Info.AsSpan(0, 3), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
            ? Number(status)
            : "0";
    }

    /// <summary>The meaning of the code in HAProxy's words.</summary>
    private static string Describe(string code)
    {
        var layer = code.StartsWith('L') ? $"Layer{code[1]}" : "";
        return code switch
        {
            "INI" => "Initializing",
            [_, _, 'O', 'K', 'C'] => $"{layer} check conditionally passed",
            [_, _, 'O', 'K'] => $"{layer} check passed",
            [_, _, 'T', 'O', 'U', 'T'] => $"{layer} timeout",
            [_, _, 'C', 'O', 'N'] => $"{layer} connection problem",
            [_, _, 'R', 'S', 'P'] => $"{layer} invalid response",
            [_, _, 'S', 'T', 'S'] => $"{layer} wrong status",
            _ => "",
        };
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
