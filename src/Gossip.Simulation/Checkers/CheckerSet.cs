namespace Gossip.Simulation.Checkers;

internal static class CheckerSet
{
    /// <summary>Every rule that is watched, each by a checker of its own.</summary>
    public static Checker[] For(World world) =>
    [
        new OvercommitChecker(world),
        new WinnerChecker(world),
        new RefusalChecker(world),
        new RoundChecker(world),
        new AddressChecker(world),
        new ViewChecker(world),
        new ServiceChecker(world),
        new GangChecker(world),
        new LastCopyChecker(world),
        new SingletonChecker(world),
        new ReplicatedChecker(world),
        new AtLeastOnceChecker(world),
        new NeverTwiceChecker(world),
        new VoterListChecker(world),
        new MakingWayChecker(world),
        new MoveChecker(world),
        new RunNameChecker(world),
        new ListedPodChecker(world),
        new BudgetChecker(world),
        new RolloutChecker(world),
        new PlaceChecker(world),
        new LostVolumeChecker(world),
        new TickChecker(world),
        new PreemptionChecker(world),
        new MergeOrderChecker(world),
        new GenerationChecker(world),
        new SessionChecker(world),
        new RewriteChecker(world),
        new LiveDotsChecker(world),
        new ResurrectionChecker(world),
        new ForgottenRemovalsChecker(world),
        new ContextSizeChecker(world),
        new OldEpochChecker(world),
        new MintedOnceChecker(world),
        new BurialChecker(world),
        new LifeChecker(world),
        new BusyLoopChecker(world),
    ];
}
