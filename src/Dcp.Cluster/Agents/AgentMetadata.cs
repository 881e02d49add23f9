using System.Xml.Linq;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Agents;

/// <summary>Writes the XML description of an agent.</summary>
internal static class AgentMetadata
{
    internal static string Write(
        string name,
        string shortText,
        string longText,
        IEnumerable<AgentParameter> parameters,
        IEnumerable<AgentAction> actions
    )
    {
        var root = Markup.Element(
            $"""
            <resource-agent name="{name}" version="1.0">
                <version>1.0</version>
                <longdesc lang="en">{longText}</longdesc>
                <shortdesc lang="en">{shortText}</shortdesc>
                <parameters>{parameters.Select(CreateParameter)}</parameters>
                <actions>{actions.Select(CreateAction)}</actions>
            </resource-agent>
            """
        );
        return $"<?xml version=\"1.0\"?>\n<!DOCTYPE resource-agent SYSTEM \"ra-api-1.dtd\">\n{root}\n";
    }

    private static XElement CreateParameter(AgentParameter parameter)
    {
        var element = Markup.Element(
            $"""
            <parameter name="{parameter.Name}" unique="0" required="{(parameter.Required ? 1 : 0)}">
                <longdesc lang="en">{parameter.Description}</longdesc>
                <shortdesc lang="en">{parameter.Description}</shortdesc>
                <content type="{parameter.Type}"/>
            </parameter>
            """
        );
        element.Element("content")!.SetAttributeValue("default", parameter.Default);
        return element;
    }

    private static XElement CreateAction(AgentAction action)
    {
        var element = Markup.Element($"""<action name="{action.Name}" timeout="{action.TimeoutSeconds}s"/>""");
        element.SetAttributeValue("interval", action.IntervalSeconds is { } interval ? $"{interval}s" : null);
        return element;
    }
}

/// <param name="Type"><c>string</c>, <c>integer</c>, <c>time</c> or <c>boolean</c>.</param>
internal sealed record AgentParameter(
    string Name,
    string Type,
    bool Required,
    string Description,
    string? Default = null
);

/// <summary>An action with its times in seconds. Without an interval, it is not repeated.</summary>
internal sealed record AgentAction(string Name, int TimeoutSeconds, int? IntervalSeconds = null);
