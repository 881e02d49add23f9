using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>An installation, its clients, and one event in their life.</summary>
internal sealed record Scenario(string Name, params Role[] Roles)
{
    /// <summary>The keys of the entry, other than its hosts.</summary>
    internal string Keys { get; init; } = "";

    internal string Settings { get; init; } = "";

    internal bool IsCockroach { get; init; }

    /// <summary>Prepares each of the entry's hosts.</summary>
    internal Action<ScriptedDatabase>[] Hosts { get; init; } = [_ => { }];

    internal Action<ScenarioRun> Event { get; init; } = run => run.Administer("RECONNECT");

    /// <summary>Recognizes the faults after which clients may stay slower. The scenario says why.</summary>
    internal Func<InjectedFault, bool> MayStaySlower { get; init; } = _ => false;

    /// <summary>Recognizes the faults that dcp cannot tell from a state in which the result would be right.</summary>
    internal Func<InjectedFault, bool> MayMislead { get; init; } = _ => false;
}

/// <summary>The behavior of one lasting client. It repeats its steps, and connects again if it has to.</summary>
internal sealed record Role(params Step[] Steps)
{
    internal string User { get; init; } = "alice";

    internal string Database { get; init; } = "app";

    internal (string Name, string Value)[] StartupParameters { get; init; } = [];

    /// <summary>The statements that each new connection runs until they have succeeded.</summary>
    internal string[] SetUp { get; init; } = [];

    /// <summary>The client disconnects after its steps.</summary>
    internal bool IsBrief { get; init; }

    /// <summary>The client waits for the scenario's event.</summary>
    internal bool StartsLate { get; init; }
}

/// <summary>One request. A # in its texts stands for a number that differs for each client and round.</summary>
/// <param name="Expected">The rows and the notifications since the last step; null if any will do.</param>
internal sealed record Step(string Sql, string? Expected = null)
{
    /// <summary>A correct but slower result, which is allowed until the fault has ended.</summary>
    internal string? Fallback { get; init; }

    /// <summary>After the response, the client waits for a notification with its number.</summary>
    internal bool AwaitsNotification { get; init; }

    /// <summary>The client prepares the text under this name, once for each connection.</summary>
    internal string? StatementName { get; init; }

    public static implicit operator Step(string sql) => new(sql);
}
