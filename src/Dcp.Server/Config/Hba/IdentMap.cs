namespace Dcp.Server.Config.Hba;

/// <summary>
/// One map of auth_ident_file: which names from a certificate or of the operating system may log in as which user.
/// Immutable.
/// </summary>
public sealed class IdentMap
{
    private readonly List<IdentPair> _pairs = [];

    /// <summary>A client with these names may log in as this user.</summary>
    public bool Allows(IReadOnlyCollection<string> systemNames, string user)
    {
        foreach (var pair in _pairs)
        {
            foreach (var systemName in systemNames)
            {
                if (pair.Allows(systemName, user))
                    return true;
            }
        }

        return false;
    }

    internal void Add(IdentPair pair) => _pairs.Add(pair);
}
