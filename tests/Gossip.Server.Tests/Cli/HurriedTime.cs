namespace Gossip.Cli.Tests;

/// <summary>A clock by which every wait has lasted 20 times as long.</summary>
sealed class HurriedTime : TimeProvider
{
    public override long TimestampFrequency => System.TimestampFrequency / 20;
}
