using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Xml.Linq;

namespace Dcp.Lab;

/// <summary>
/// The lab's fence agent, with the standard interface of the fence-agents packages. It reads <c>key=value</c> lines on
/// stdin and exits with 0 (done or on), 1 (failed) or 2 (off). Runs in the hosts and calls the lab's BMC.
/// </summary>
internal static class LabFenceAgent
{
    private const int ExitFailed = 1;
    private const int ExitOff = 2;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    internal static string Metadata { get; } =
        new XElement(
            "resource-agent",
            new XAttribute("name", LabPlan.FenceAgent),
            new XAttribute("shortdesc", "Fence agent for a dcp lab"),
            new XElement("longdesc", "Powers the hosts of a dcp lab off and on through the lab's BMC."),
            new XElement("vendor-url", "https://github.com"),
            new XElement(
                "parameters",
                CreateParameter("action", "string", "Fencing action", "reboot"),
                CreateParameter("ip", "string", "Address of the BMC", null),
                CreateParameter(
                    "ipport",
                    "integer",
                    "Port of the BMC",
                    LabPlan.BmcPort.ToString(CultureInfo.InvariantCulture)
                ),
                CreateParameter("plug", "string", "Host to fence", null)
            ),
            new XElement(
                "actions",
                new[] { "on", "off", "reboot", "status", "monitor", "list", "metadata", "validate-all" }.Select(
                    name => new XElement("action", new XAttribute("name", name))
                )
            )
        ).ToString();

    internal static async Task<int> RunAsync(TextReader input, TextWriter output, TextWriter error, string? action)
    {
        Dictionary<string, string> options = [];
        if (action is null)
        {
            while (await input.ReadLineAsync() is { } line)
            {
                var separator = line.IndexOf('=', StringComparison.Ordinal);
                if (separator > 0)
                    options[line[..separator].Trim()] = line[(separator + 1)..].Trim();
            }

            action = options.GetValueOrDefault("action") ?? options.GetValueOrDefault("option") ?? "reboot";
        }

        var plug = options.GetValueOrDefault("plug")
            ?? options.GetValueOrDefault("port")
            ?? options.GetValueOrDefault("nodename")
            ?? "";
        switch (action)
        {
            case "metadata" or "meta-data":
                await output.WriteLineAsync(Metadata);
                return 0;
            case "validate-all":
                return 0;
            case "list":
                await output.WriteLineAsync(plug);
                return 0;
            case "monitor":
                return await RequestAsync(options, "ping", error) == "ok" ? 0 : ExitFailed;
            case "on" or "off" or "reboot" or "status" when plug.Length > 0:
                return await RequestAsync(options, $"{action} {plug}", error) switch
                {
                    "ok" or "on" => 0,
                    "off" => ExitOff,
                    _ => ExitFailed,
                };
            default:
                await error.WriteLineAsync($"cannot perform action '{action}' on plug '{plug}'");
                return ExitFailed;
        }
    }

    private static async Task<string> RequestAsync(Dictionary<string, string> options, string request, TextWriter error)
    {
        using CancellationTokenSource timeout = new(s_timeout);
        try
        {
            using TcpClient client = new() { NoDelay = true };
            var port = int.TryParse(
                options.GetValueOrDefault("ipport"),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var configuredPort
            )
                ? configuredPort
                : LabPlan.BmcPort;
            await client.ConnectAsync(
                IPAddress.Parse(options.GetValueOrDefault("ip") ?? LabPlan.BmcAddress.ToString()),
                port,
                timeout.Token
            );
            await using var stream = client.GetStream();
            await stream.WriteAsync(System.Text.Encoding.UTF8.GetBytes(request + "\n"), timeout.Token);
            using StreamReader reader = new(stream);
            var response = await reader.ReadLineAsync(timeout.Token) ?? "no response";
            if (response.StartsWith("error", StringComparison.Ordinal))
                await error.WriteLineAsync(response);
            return response;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or FormatException)
        {
            await error.WriteLineAsync($"cannot reach the BMC: {e.Message}");
            return "failed";
        }
    }

    private static XElement CreateParameter(string name, string type, string description, string? defaultValue)
    {
        XElement content = new("content", new XAttribute("type", type));
        if (defaultValue is not null)
            content.Add(new XAttribute("default", defaultValue));
        return new XElement(
            "parameter",
            new XAttribute("name", name),
            new XAttribute("unique", 0),
            new XAttribute("required", defaultValue is null ? 1 : 0),
            content,
            new XElement("shortdesc", new XAttribute("lang", "en"), description)
        );
    }
}
