namespace Gossip.Core.Ports;

/// <summary>The cluster's keys have changed, so the tokens and certificates in pods' files are written again.</summary>
sealed record RenewCredentials : DisklessRequest;

sealed record CredentialsRenewed : Reply;
