namespace Gossip.Architecture.Folders;

public class CoreGroupsTests
{
    /// <summary><see cref="FolderGraphTests"/> shows that the list is exactly what the code uses.</summary>
    [Fact]
    public void A_group_uses_only_the_groups_before_it()
    {
        var forbidden =
            from part in AllowList.Read(FoldersCommand.File)
            from used in part.Value
            where !CoreGroups.MayUse(part.Key, used)
            select $"{part.Key} uses {used}";

        Assert.Empty(forbidden);
    }

    [Theory]
    [InlineData("Auction/Scheduling", "Membership", true)]
    [InlineData("Auction/Groups", "Auction/Scheduling", true)]
    [InlineData("Node/NodeMachine.cs", "Library/Locks", true)]
    [InlineData("Membership", "ReplicatedTables", false)]
    [InlineData("Objects/Requests", "Controllers/Network", false)]
    [InlineData("Controllers/Pods", "Library/Locks", false)]
    [InlineData("Membership", "Upgrades", true)]
    [InlineData("Upgrades", "Membership", false)]
    [InlineData("Library/State", "Upgrades/State", false)]
    [InlineData("Unknown", "Membership", false)]
    [InlineData("Membership", "Unknown", false)]
    public void The_order_rejects_a_use_of_a_later_or_unknown_group(string user, string used, bool isAllowed) =>
        Assert.Equal(isAllowed, CoreGroups.MayUse(user, used));

    [Theory]
    [InlineData("src/Gossip.Core")]
    [InlineData("tests/Gossip.Core.Tests", "Simulation")]
    public void Every_file_is_in_a_group(string project, params string[] besides) =>
        Assert.Equal(CoreGroups.Order.Concat(besides).ToHashSet(), TopLevelOf(project));

    [Fact]
    public void The_simulated_tests_are_in_the_same_groups()
    {
        var others = TopLevelOf("tests/Gossip.Core.Tests/Simulation").Except(CoreGroups.Order);

        // Shared helpers stand beside the folders, and the simulator has tests of its own.
        Assert.DoesNotContain(others, name => name != "Simulator" && (FolderGraph.IsFolder(name) || name.EndsWith("Tests.cs")));
    }

    static HashSet<string> TopLevelOf(string project) =>
        [.. Repository.Sources(project).Select(file => Repository.Relative(file)[(project.Length + 1)..].Split('/')[0])];
}
