namespace Gossip;

/// <summary>Ends a test that hangs. It is no measure of speed: a test that checks a timeout gets a clock that it can advance.</summary>
static class TestTimeout
{
    /// <summary>
    /// The first test to use some code also compiles it, which takes up to 5 s of CPU time.
    /// On a sixth of a core, shared with five other tests, that is 5 s × 6 × 6.
    /// </summary>
    public static readonly TimeSpan Hang = TimeSpan.FromSeconds(180);
}
