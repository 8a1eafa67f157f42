namespace Gossip.Architecture.Folders;

/// <summary>The top-level folders of Gossip.Core, and which of them may use which.</summary>
static class CoreGroups
{
    /// <summary>A group may use only those before it.</summary>
    public static IReadOnlyList<string> Order { get; } =
        ["Foundation", "Membership", "ReplicatedTables", "Objects", "Auction", "Voting", "Library", "Controllers", "Upgrades", "Node"];

    /// <summary>The part that a file belongs to: a folder in a group, or the group's own files.</summary>
    public static string PartOf(string[] path) => path switch
    {
        // These files put the node together, so each uses many parts. Listed singly, their dependencies stay visible.
        ["Node", var file] => $"Node/{file}",
        [var group, var file] when file.EndsWith("Parts.cs", StringComparison.Ordinal) => $"{group}/{file}",
        // The main files of the three ideas are at the top to be found first. They are one part with their helpers.
        ["Auction", _] => "Auction/Scheduling",
        ["Membership", not "Links", ..] => "Membership",
        ["ReplicatedTables", ..] => "ReplicatedTables",
        [var group, var folder, _, ..] => $"{group}/{folder}",
        _ => path[0],
    };

    public static bool MayUse(string user, string used)
    {
        // The files at the top of Upgrades only compare releases. They use nothing, so that every protocol can ask them.
        if (user == "Upgrades" || used == "Upgrades") return used == "Upgrades";

        var from = GroupOf(user);
        var to = GroupOf(used);
        // Pods must work without the features of host apps.
        if (from == "Controllers" && to == "Library") return false;
        return Order.SkipWhile(group => group != to).Contains(from);
    }

    static string GroupOf(string part) => part.Split('/')[0];
}
