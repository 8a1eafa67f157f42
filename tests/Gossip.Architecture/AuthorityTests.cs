namespace Gossip.Architecture;

/// <summary>Whether a node may decide has one answer. A feature with its own would harm the others after a partition.</summary>
public class AuthorityTests
{
    [Fact]
    public void Features_do_not_count_the_majority_themselves() => Assert.All(
        RoutingTests.FilesWith(@"\bAuthority\.Count\(|new Authority\(|\.ReachesNobody\b", "src/Gossip.Core"),
        file => Assert.StartsWith("Membership/", file, StringComparison.Ordinal));

    [Fact]
    public void Every_workload_controller_that_edits_or_deletes_objects_reads_the_authority() => Assert.Empty(
        RoutingTests.FilesWith(@"\bwriter\.(Edit|Remove)\(|\bObjectEnd\.Begin\(", "src/Gossip.Core/Controllers/Workloads")
            .Except(RoutingTests.FilesWith(@"\bmembers\.Authority\b", "src/Gossip.Core/Controllers/Workloads")));
}
