using Dcp.Server.Session;

namespace Dcp.Tests.Session;

public sealed class PamTests
{
    [Fact]
    public void An_unknown_user_is_rejected_with_a_reason() =>
        Assert.StartsWith("pam", Pam.Check("nobody-has-this-name", "guess", "127.0.0.1"), StringComparison.Ordinal);
}
