using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Volumes;
using Gossip.Volumes.Replication;

namespace Gossip.Volumes.Tests.Replication;

/// <summary>Nodes of two releases exchange these, so keys and names may only be added.</summary>
public sealed class ReplicaWireTests
{
    const string Claim = "f067f2b9-79e2-b6ef-0000-00000000000f";

    [Fact]
    public void The_names_and_keys_are_frozen()
    {
        var request = new ReplicaRequest(Uid.TryParse(Claim)!.Value, ReplicaOperation.Serve, 7) { Size = 64, Version = 8 };
        var response = new ReplicaResponse(true) { IsMounted = true, IsClean = true, FreeSpace = 9, Endpoint = new(7, "::1", 7400, "k") };

        Assert.Equal(
            ["replica.check", "replica.serve", "replica.resume", "replica.confirm", "replica.promote"],
            Enum.GetValues<ReplicaOperation>().Select(ReplicaWire.NameOf));
        Assert.Equal($$"""{"claim":"{{Claim}}","session":7,"size":64,"version":8}""", ReplicaWire.Write(request).ToJsonString());
        Assert.Equal(
            """{"serving":true,"mounted":true,"clean":true,"free":9,"address":"::1","port":7400,"key":"k"}""",
            ReplicaWire.Write(response).ToJsonString());
        Assert.Equal(request, ReplicaWire.ReadRequest("replica.serve", ReplicaWire.Write(request)));
        Assert.Equal(response, ReplicaWire.ReadResponse(ReplicaWire.Write(response), 7));
    }

    [Fact]
    public void What_release_0_3_leaves_out_reads_as_unknown()
    {
        Assert.Equal(new ReplicaResponse(true), ReplicaWire.ReadResponse(Parse("""{"serving":true,"mounted":false}"""), 7));
        Assert.Equal(CopyStatus.None, ReplicaWire.ReadRequest("replica.check", Parse($$"""{"claim":"{{Claim}}"}"""))!.Session);
        Assert.Null(ReplicaWire.ReadRequest("replica.later", []));
    }

    static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();
}
