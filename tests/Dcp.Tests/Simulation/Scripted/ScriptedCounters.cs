using Dcp.Server.Sql;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>One backend's answers to the query for its <see cref="ChangeCounters"/>.</summary>
internal sealed class ScriptedCounters(ScriptedSchema schema)
{
    private long _seenVersion = schema.FunctionsVersion;
    private long _seenTableCount = schema.TempTableCount;
    private int _functionScans = 2;
    private int _relationScans = 2;

    /// <summary>The proof, and the first reading.</summary>
    internal static string?[] GetLoginRow(ScriptedSchema schema) =>
        (schema.CountsScans ? "0 1 0 0 1 t 1 2 0 1 2 t" : "0 0 0 0 0 t 0 0 0 0 0 t").Split(' ');

    internal string[] Read()
    {
        var before = _functionScans;
        _functionScans += _seenVersion == schema.FunctionsVersion ? 0 : 1;
        _seenVersion = schema.FunctionsVersion;
        var relationsBefore = _relationScans;
        _relationScans += _seenTableCount == schema.TempTableCount ? 0 : 1;
        _seenTableCount = schema.TempTableCount;
        schema.ChangeCheckCount++;
        return [$"{relationsBefore}", $"{_relationScans}", $"{_seenTableCount}", $"{before}", $"{_functionScans}", "t"];
    }
}
