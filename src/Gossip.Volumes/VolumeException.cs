namespace Gossip.Volumes;

/// <summary>The message is for users, and names the cause and the remedy.</summary>
sealed class VolumeException(string message) : IOException(message);
