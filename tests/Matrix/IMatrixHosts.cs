namespace Gossip.Matrix;

/// <summary>The hosts of the matrix, by number: on virtual time, or as processes.</summary>
interface IMatrixHosts
{
    /// <summary>For the hosts that start from now on.</summary>
    bool HaveDisks { get; }

    DateTimeOffset Now { get; }

    /// <summary>Starts the next new host, or one that was stopped, and waits for its app.</summary>
    Task StartAsync(int host, TimeSpan startDelay);

    /// <summary>Sends SIGTERM to all at once, and waits for their end.</summary>
    /// <returns>Whether any has reported a loss.</returns>
    Task<bool> StopAsync(params int[] hosts);

    Task KillAsync(int host);

    /// <summary>Like SIGSTOP, or SIGCONT.</summary>
    Task SetPausedAsync(int host, bool isPaused);

    /// <summary>Drops the packets that it sends or receives. With both true, the whole network works again.</summary>
    Task SetLinkAsync(int host, bool canSend, bool canReceive);

    /// <inheritdoc cref="MatrixApp.RunAsync"/>
    Task<string> CallAsync(int host, string command);

    Task WaitAsync(TimeSpan time);
}
