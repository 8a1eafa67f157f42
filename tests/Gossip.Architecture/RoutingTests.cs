using System.Text.RegularExpressions;

namespace Gossip.Architecture;

/// <summary>Whom a node can reach has one answer. A feature with its own would fail across a broken link.</summary>
public class RoutingTests
{
    /// <summary>The effects take an address and bytes. Every other method of these names also takes the turn.</summary>
    const string DirectSend = @"\b(turn|later|[eE]ffects)\.Send(Frame)?\(";

    [Fact]
    public void Only_the_outbox_and_its_router_send() => Assert.Equal(
        ["Foundation/Turns/Outbox.cs", "Foundation/Turns/Turn.cs", "Membership/Links/LinkRouter.cs"],
        FilesWith(DirectSend, "src/Gossip.Core"));

    [Fact]
    public void A_node_has_one_outbox_and_one_router() =>
        Assert.Equal(["Membership/MembershipParts.cs"], FilesWith(@"new Outbox\(|Outbox \w+ = new|\.Router =", "src/Gossip.Core"));

    [Fact]
    public void Features_do_not_judge_links() => Assert.All(
        FilesWith(@"\b(PeerLink|LinkPaths|DownPaths)\b", "src"), file => Assert.Matches("^Gossip.Core/Membership/", file));

    internal static IEnumerable<string> FilesWith(string pattern, string folder) => Repository.Sources(folder)
        .Where(file => Regex.IsMatch(File.ReadAllText(file), pattern))
        .Select(file => Repository.Relative(file)[(folder.Length + 1)..]).Order(StringComparer.Ordinal);
}
