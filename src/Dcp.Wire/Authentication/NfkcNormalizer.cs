namespace Dcp.Wire.Authentication;

/// <summary>
/// Unicode normalization form KC (Unicode Standard Annex 15) for code points in Unicode 3.2. Others stay unchanged.
/// </summary>
internal static class NfkcNormalizer
{
    // Hangul syllables are composed by arithmetic (The Unicode Standard, 3.12).
    private const int SyllableBase = 0xAC00,
        LeadBase = 0x1100,
        VowelBase = 0x1161,
        TrailBase = 0x11A7;
    private const int LeadCount = 19,
        VowelCount = 21,
        TrailCount = 28,
        SyllableCount = LeadCount * VowelCount * TrailCount;

    public static List<int> Normalize(List<int> codePoints)
    {
        var tables = SaslPrepTables.Instance;
        List<int> result = [];
        foreach (var codePoint in codePoints)
            Decompose(tables, codePoint, result);
        ReorderMarks(tables, result);
        return Compose(tables, result);
    }

    private static void Decompose(SaslPrepTables tables, int codePoint, List<int> result)
    {
        var syllableIndex = codePoint - SyllableBase;
        if (syllableIndex is >= 0 and < SyllableCount)
        {
            result.Add(LeadBase + (syllableIndex / (VowelCount * TrailCount)));
            result.Add(VowelBase + (syllableIndex % (VowelCount * TrailCount) / TrailCount));
            if (syllableIndex % TrailCount != 0)
                result.Add(TrailBase + (syllableIndex % TrailCount));
            return;
        }
        if (tables.GetDecomposition(codePoint) is { } parts)
            result.AddRange(parts);
        else
            result.Add(codePoint);
    }

    /// <summary>Sorts runs of combining marks by class, and keeps the order of equal ones.</summary>
    private static void ReorderMarks(SaslPrepTables tables, List<int> codePoints)
    {
        for (var i = 1; i < codePoints.Count; i++)
        {
            var combiningClass = tables.GetCombiningClass(codePoints[i]);
            for (
                var j = i;
                combiningClass != 0 && j > 0 && tables.GetCombiningClass(codePoints[j - 1]) > combiningClass;
                j--
            )
                (codePoints[j - 1], codePoints[j]) = (codePoints[j], codePoints[j - 1]);
        }
    }

    private static List<int> Compose(SaslPrepTables tables, List<int> codePoints)
    {
        List<int> result = [];
        var starterIndex = -1;
        var lastClass = 0;
        foreach (var codePoint in codePoints)
        {
            var combiningClass = tables.GetCombiningClass(codePoint);
            var isBlocked = starterIndex >= 0 && starterIndex < result.Count - 1 && lastClass >= combiningClass;
            var composed = starterIndex >= 0 && !isBlocked ? ComposePair(tables, result[starterIndex], codePoint) : 0;
            if (composed != 0)
            {
                result[starterIndex] = composed;
                continue;
            }
            if (combiningClass == 0)
                starterIndex = result.Count;
            lastClass = combiningClass;
            result.Add(codePoint);
        }
        return result;
    }

    private static int ComposePair(SaslPrepTables tables, int first, int second)
    {
        if (first is >= LeadBase and < LeadBase + LeadCount && second is >= VowelBase and < VowelBase + VowelCount)
            return SyllableBase + ((((first - LeadBase) * VowelCount) + (second - VowelBase)) * TrailCount);
        var syllableIndex = first - SyllableBase;
        if (
            syllableIndex is >= 0 and < SyllableCount
            && syllableIndex % TrailCount == 0
            && second is > TrailBase and < TrailBase + TrailCount
        )
            return first + (second - TrailBase);
        return tables.GetComposition(first, second);
    }
}
