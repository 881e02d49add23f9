using Dcp.Server.Config;

namespace Dcp.Server.Admin.Shows;

/// <summary>PgBouncer's version, followed by dcp's name and version.</summary>
internal sealed class VersionShow() : Show("VERSION", "version")
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        [
            [PgBouncerVersion.Format(context.Control.Version)],
        ];
}
