using static Dcp.Tests.Simulation.Random.SettingValues;

namespace Dcp.Tests.Simulation.Random;

/// <summary>One value for each of <see cref="Factors"/>, as the lines of a configuration file.</summary>
/// <param name="levels">The index of each factor's value.</param>
/// <param name="prefersEntry">Settings that an entry can override stand in the entry.</param>
internal sealed class DrawnSettings(int[] levels, bool prefersEntry)
{
    internal ProcessSettings ForProcess => new($"host=10.0.0.1,10.0.0.2 check_user=alice {EntryKeys}", GlobalLines);

    internal string GlobalLines =>
        string.Join(
            '\n',
            Chosen.Where(item => !IsInEntry(item.Factor)).Select(item => $"{item.Factor.Name} = {item.Value}")
        );

    internal string EntryKeys =>
        string.Join(
            ' ',
            from item in Chosen
            where IsInEntry(item.Factor)
            select $"{item.Factor.Setting?.EntryKeyName ?? item.Factor.Name}={item.Value}"
        );

    private IEnumerable<(Factor Factor, string Value)> Chosen =>
        Factors.Select((factor, index) => (factor, factor.Values[levels[index]])).Where(item => item.Item2.Length > 0);

    /// <summary>The value of a setting; empty if the file leaves it out.</summary>
    internal string this[string name] => Chosen.FirstOrDefault(item => item.Factor.Name == name).Value ?? "";

    internal static DrawnSettings Draw(System.Random random) => new(DrawLevels(random, []), random.Next(2) == 0);

    /// <summary>Sets that together have each pair of values. Each grows greedily from a missing pair.</summary>
    internal static List<DrawnSettings> CoverAllPairs()
    {
        System.Random random = new(1);
        HashSet<(int, int, int, int)> missing =
        [
            .. from first in Factors.Index()
            from second in Factors.Index().Skip(first.Index + 1)
            from firstLevel in Enumerable.Range(0, first.Item.Values.Length)
            from secondLevel in Enumerable.Range(0, second.Item.Values.Length)
            select (first.Index, firstLevel, second.Index, secondLevel),
        ];
        missing.RemoveWhere(IsConflict);
        List<DrawnSettings> sets = [];
        while (missing.Count > 0)
        {
            var (first, firstLevel, second, secondLevel) = missing.Min();
            Dictionary<int, int> chosen = new() { [first] = firstLevel, [second] = secondLevel };
            missing.Remove((first, firstLevel, second, secondLevel));
            foreach (
                var index in Enumerable
                    .Range(0, Factors.Count)
                    .Except(chosen.Keys.ToArray())
                    .OrderBy(_ => random.Next())
            )
            {
                var level = Enumerable
                    .Range(0, Factors[index].Values.Length)
                    .Where(candidate => !ListPairs(index, candidate, chosen).Any(IsConflict))
                    .MaxBy(candidate =>
                        ListPairs(index, candidate, chosen).Count(missing.Contains) + random.NextDouble()
                    );
                missing.ExceptWith(ListPairs(index, level, chosen));
                chosen[index] = level;
            }

            sets.Add(new([.. chosen.OrderBy(item => item.Key).Select(item => item.Value)], sets.Count % 2 == 0));
        }

        return sets;
    }

    /// <summary>Draws half of the settings again, except those that a server's login depends on.</summary>
    internal DrawnSettings Change(System.Random random)
    {
        var kept = levels.Index().Where(item => random.Next(2) == 0 || LoginKeys.Contains(Factors[item.Index].Name));
        return new DrawnSettings(DrawLevels(random, kept.ToDictionary()), prefersEntry);
    }

    public override string ToString() => $"{EntryKeys}; {GlobalLines.Replace("\n", ", ", StringComparison.Ordinal)}";

    /// <summary>Keeps the chosen levels, and draws the others without a conflict.</summary>
    private static int[] DrawLevels(System.Random random, Dictionary<int, int> chosen)
    {
        foreach (var (index, factor) in Factors.Index().Where(item => !chosen.ContainsKey(item.Index)))
        {
            int level;
            do level = random.Next(factor.Values.Length);
            while (ListPairs(index, level, chosen).Any(IsConflict));
            chosen[index] = level;
        }

        return [.. chosen.OrderBy(item => item.Key).Select(item => item.Value)];
    }

    private static bool IsConflict((int First, int FirstLevel, int Second, int SecondLevel) pair)
    {
        var (first, second) = (Factors[pair.First], Factors[pair.Second]);
        return Conflicts((first.Name, first.Values[pair.FirstLevel]), (second.Name, second.Values[pair.SecondLevel]));
    }

    private static IEnumerable<(int, int, int, int)> ListPairs(int index, int level, Dictionary<int, int> others) =>
        others.Select(other =>
            other.Key < index ? (other.Key, other.Value, index, level) : (index, level, other.Key, other.Value)
        );

    private bool IsInEntry(Factor factor) =>
        factor.Setting is not { } setting || (prefersEntry && setting.IsPerDatabase);
}
