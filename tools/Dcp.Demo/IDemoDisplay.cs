namespace Dcp.Demo;

/// <summary>Displays the demo's progress.</summary>
internal interface IDemoDisplay
{
    /// <summary>Displays the progress of <paramref name="work"/> until it completes or fails.</summary>
    Task RunAsync(Func<Task> work);

    /// <summary>Prints a permanent line between steps. Call it only during <see cref="RunAsync"/>.</summary>
    void WriteLine(string text);

    /// <summary>Begins a step. Call it only during <see cref="RunAsync"/>.</summary>
    IDemoStep Begin(string title);
}

/// <summary>A step of a demo. Thread-safe.</summary>
internal interface IDemoStep
{
    /// <param name="fraction">Progress from 0 to 1; null if unknown.</param>
    void Report(double? fraction, string detail);

    void End(string detail);
}
