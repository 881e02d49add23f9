using System.Xml;
using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Config;

/// <summary>Checks fence devices against the metadata of their agents.</summary>
internal static class FenceMetadata
{
    /// <summary>The prefix of parameters that Pacemaker itself handles for every agent.</summary>
    private const string PacemakerPrefix = "pcmk_";

    // Pacemaker passes the name or plug of the host to the agent.
    private static readonly string[] s_suppliedParameters = ["action", "plug", "port", "nodename"];

    /// <exception cref="ClusterInputException">A parameter is unknown, or a required one is missing.</exception>
    /// <exception cref="ClusterException">The agent is not installed here, or has no metadata.</exception>
    internal static async Task CheckAsync(FenceDevice device)
    {
        var path = $"/usr/sbin/{device.Agent}";
        if (!File.Exists(path))
            throw new ClusterException(
                $"fence {device.Node}: cannot check the parameters because {path} is not installed "
                    + "(package fence-agents)"
            );
        var result = await ExternalTool.RunAsync([path, "-o", "metadata"], ExternalTool.DefaultTimeout);
        if (!result.Ok)
            throw new ClusterException($"cannot get the metadata of {device.Agent}: {result.ErrorMessage}");
        if (Validate(device, result.Output) is { } problem)
            throw new ClusterInputException($"fence {device.Node}: {problem}");
    }

    /// <summary>The reason why the agent with this metadata cannot use the device; null if it can.</summary>
    internal static string? Validate(FenceDevice device, string metadata)
    {
        List<XElement> parameters;
        try
        {
            parameters = [.. XDocument.Parse(metadata).Descendants("parameter")];
        }
        catch (XmlException e)
        {
            throw new ClusterException($"cannot parse the metadata of {device.Agent}", e);
        }

        List<string> knownNames = [.. parameters.Select(parameter => (string?)parameter.Attribute("name") ?? "")];
        foreach (var (key, _) in device.Parameters)
        {
            if (!knownNames.Contains(key) && !key.StartsWith(PacemakerPrefix, StringComparison.Ordinal))
                return $"{device.Agent} has no parameter '{key}'; valid parameters: {string.Join(", ", knownNames.Order())}";
        }

        var givenNames = device.Parameters.Select(pair => pair.Key).Concat(s_suppliedParameters).ToHashSet();
        var missingName = parameters
            .Where(parameter =>
                (string?)parameter.Attribute("required") == "1"
                && parameter.Element("content")?.Attribute("default") is null
            )
            .Select(parameter => (string)parameter.Attribute("name")!)
            .FirstOrDefault(name => !givenNames.Contains(name));
        return missingName is null ? null : $"{device.Agent} requires parameter '{missingName}'";
    }
}
