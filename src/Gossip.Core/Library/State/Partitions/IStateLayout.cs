using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Switches a cluster to partitions, and brings in the states that were stored in another way.</summary>
interface IStateLayout
{
    /// <summary>No partition is claimed or called before this. It stays false in a cluster without such state.</summary>
    bool IsPartitioned { get; }

    /// <summary>Why the voters have not switched yet.</summary>
    string? Error { get; }

    /// <summary>The states that are not in their partitions yet.</summary>
    int CountUnmigrated();

    /// <summary>Those that this host has yet to migrate, and can.</summary>
    int CountOwnUnmigrated();

    /// <summary>Asks the voters to switch, unless they have. Call it again until they have.</summary>
    void Switch(Turn turn);

    /// <summary>Called for any message about a partition, which only a host that knows of the switch sends.</summary>
    void OnSwitched(Turn turn);

    /// <summary>Asks the voters whether a state can exist, without causing the switch.</summary>
    /// <param name="done">Given that, or why they did not respond.</param>
    void MayExist(string group, Turn turn, Action<bool, string?, Turn> done);

    IPartitionMigration MigrationInto(StateOwner partition, KeyStates states, Action<Turn> wake);
}

/// <summary>Holds back the calls for states that are not in their partition yet.</summary>
interface IPartitionMigration
{
    /// <summary>The states that it is migrating.</summary>
    int Count { get; }

    bool IsLost(string group);

    /// <summary>Null unless a call for that state waits for its migration.</summary>
    string? WhyOf(string group);

    /// <summary>Whether calls may use the state. If not, it begins what they wait for.</summary>
    bool Require(string group, bool isRestore, Turn turn);

    void Flush(Turn turn);

    void Cancel();
}
