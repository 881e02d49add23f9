namespace Dcp.Tools.Workload;

/// <summary>Prints each progress message on its own line, immediately and in order.</summary>
internal sealed class ConsoleProgress : IProgress<string>
{
    public void Report(string value) => Console.Out.WriteLine(value);
}
