using Gossip.Kubernetes.Api.Pods;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// After a deletion, kubectl reads the object, lists its name, and waits until what it has listed is gone. That list compares no uid.
/// A StatefulSet's pod can be replaced between the two requests, and kubectl would then wait for the replacement's end.
/// </summary>
static class DeletionWait
{
    /// <summary>Whether the request is that list. An object in it that is not terminating can only be a replacement.</summary>
    public static bool IsListOf(ApiCall call, Choice choice) =>
        call.Request.Headers[ReplacedPods.CommandHeader] == "kubectl delete"
        && call.Query["resourceVersion"] == "0"
        && choice.Fields.Required("metadata.name") is not null;
}
