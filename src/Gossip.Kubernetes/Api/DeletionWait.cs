using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Watching;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// After a deletion, kubectl reads the object, lists and watches its name, and waits until no object has that name. It compares no uid
/// then. A StatefulSet's pod can be replaced between those requests, and kubectl would wait for the replacement's end.
/// </summary>
static class DeletionWait
{
    /// <summary>Whether the request is that list or watch.</summary>
    public static bool Is(ApiCall call, Choice choice) =>
        call.Request.Headers[ReplacedPods.CommandHeader] == "kubectl delete"
        && call.Query.ContainsKey("resourceVersion")
        && choice.Fields.Required("metadata.name") is not null;

    /// <summary>An object that is not terminating can only be a replacement.</summary>
    public static bool Awaits(Shown shown) => shown.Deletion.Length > 0;
}
