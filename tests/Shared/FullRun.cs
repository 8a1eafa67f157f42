namespace Gossip;

/// <summary>
/// Skips what only <c>.ci/run --full</c> runs, which sets GOSSIP_FULL. scripts/system-tests counts these skips by their reason.
/// Every run must keep a test of each behaviour of the product. A whole test or class is marked <see cref="CostlyAttribute"/>.
/// </summary>
static class FullRun
{
    public const string NativeArm64 = "the other architecture's native executable";
    public const string NativeHostApp = "the Native AOT host app";
    public const string Operators = "OpenTofu and Argo CD";
    public const string Layouts = "the other network layouts";
    public const string Wine = "Wine";
    public const string LargeSimulation = "a simulation at its full size";
    public const string OldRelease = "a build of a release before the last";
    public const string SecondVersion = "a second version of an engine or client";
    public const string Costly = "a costly test of a behaviour that a cheaper one covers";
    public const string Repeat = "a repeat of the demo or of the hosting tests";

    public static bool IsOn { get; } = Environment.GetEnvironmentVariable("GOSSIP_FULL") == "1";

    /// <summary>The reason to skip; null in a full run.</summary>
    public static string? Obstacle(string what) => IsOn ? null : $"only with GOSSIP_FULL=1: {what}";

    public static void Require(string what)
    {
        if (Obstacle(what) is { } reason) Assert.Skip(reason);
    }
}
