using System.Text.Json.Nodes;
using Gossip.Kubernetes.Models;
using k8s;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Models;

public sealed class TypedFormTests
{
    [Theory]
    [InlineData("""{"resources":{"limits":{"cpu":0.5}}}""", """{"resources":{"limits":{"cpu":"500m"}}}""", true)]
    [InlineData("""{"resources":{"limits":{"memory":"1024Mi"}}}""", """{"resources":{"limits":{"memory":"1Gi"}}}""", true)]
    [InlineData("""{"resources":{"limits":{"cpu":"1"}}}""", """{"resources":{"limits":{"cpu":"2"}}}""", false)]
    [InlineData("""{"name":"a","image":null,"unknown":1}""", """{"name":"a"}""", true)]
    [InlineData("""{"livenessProbe":{"tcpSocket":{"port":"80"}}}""", """{"livenessProbe":{"tcpSocket":{"port":80}}}""", true)]
    [InlineData("""{"livenessProbe":{"tcpSocket":{"port":"web"}}}""", """{"livenessProbe":{"tcpSocket":{"port":80}}}""", false)]
    [InlineData("""{"args":["a","b"]}""", """{"args":["b","a"]}""", false)]
    [InlineData("""{"env":[{"name":"A","valueFrom":null}]}""", """{"env":[{"name":"A"}]}""", true)]
    public void Containers_are_equal_when_the_client_library_writes_them_alike(string one, string other, bool areEqual)
    {
        Assert.Equal(areEqual, Rewritten(one) == Rewritten(other));
        Assert.Equal(areEqual, JsonNode.DeepEquals(Typed(one), Typed(other)));

        static string Rewritten(string json) => KubernetesJson.Serialize(KubernetesJson.Deserialize<V1Container>(json));
        static JsonNode? Typed(string json) => TypedForm.Of(JsonNode.Parse(json), typeof(V1Container));
    }
}
