namespace Gossip.Runtimes.Processes.Containers;

/// <summary>A container cannot be created now. Unlike after a <see cref="StartError"/>, it waits and is tried again.</summary>
sealed class CreateError(string reason, string message) : Exception(message)
{
    public const string Failed = "CreateContainerError", InvalidConfig = "CreateContainerConfigError";

    public string Reason => reason;
}
