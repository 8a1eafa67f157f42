namespace Gossip.Cli.Client;

/// <summary>A member as <c>/gossip/v1/members</c> tells it. Memory in bytes.</summary>
sealed record MemberInfo(
    string Name, string State, string Address, string Incarnation, string ApiUrl, bool Self, int Pods,
    long FreeMilliCpu, long FreeMemory, IReadOnlyList<string> Runtimes)
{
    // Not init: generated JSON code sets such a property to null when the response lacks it.

    /// <summary>What is not as it should be with the node, a phrase each.</summary>
    public IReadOnlyList<string> Conditions { get; set; } = [];

    /// <summary>The version of Gossip that the member runs.</summary>
    public string Version { get; set; } = "";

    /// <summary>It only votes.</summary>
    public bool Witness { get; set; }

    /// <summary>It never votes, and counts in no majority.</summary>
    public bool Guest { get; set; }

    public bool Cordoned { get; set; }

    /// <summary>What pods and other programs use of the node now. Null until that is measured.</summary>
    public LoadInfo? Used { get; set; }
}

/// <summary>The explanation that <c>/gossip/v1/why/NAMESPACE/POD</c> gives; <paramref name="Lines"/> tell all of it to people.</summary>
sealed record WhyInfo(
    string Pod, string Owner, string Phase, bool Placed, string Node, string Headline, IReadOnlyList<WhyAnswerInfo> Answers,
    IReadOnlyList<string> Remarks, IReadOnlyList<string> Lines)
{
    public LoadInfo? Requested { get; init; }

    /// <summary>Null if it cannot be measured now.</summary>
    public LoadInfo? Used { get; init; }

    /// <summary>The use by which auctions count it. Null for a small or new pod.</summary>
    public LoadInfo? Forecast { get; init; }

    public MoveInfo? Move { get; init; }
}

/// <param name="Score">Of a bid; -1 for a refusal.</param>
sealed record WhyAnswerInfo(string Node, int Score, bool Won, string Why);
