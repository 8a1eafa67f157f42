namespace Gossip;

/// <summary>The state of a <see cref="TestHost"/>'s process.</summary>
public enum TestHostState
{
    /// <summary>It runs. It may be cut off from the others.</summary>
    Running,

    /// <summary>It is frozen, and its port is still open.</summary>
    Paused,

    /// <summary>It shut down, because the test or the app asked for it.</summary>
    Stopped,

    /// <summary>It ended without a shutdown.</summary>
    Killed,
}
