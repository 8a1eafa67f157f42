using System.Text;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Api.Pods;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>Ansible's collection kubernetes.core: it writes, scales, rolls back, runs commands and drains.</summary>
[SystemTest]
public sealed class AnsibleTests(ShownPod pod) : IClassFixture<ShownPod>
{
    const string Collection = "/usr/share/ansible/collections/ansible_collections/kubernetes/core";

    [Fact]
    public async Task A_playbook_changes_what_it_says_and_finds_it_so()
    {
        Assert.SkipUnless(
            Kubectl.Has("ansible-playbook") && Directory.Exists(Collection),
            "ansible and kubernetes.core are not installed: .ci/clients does it");
        pod.Runtime.Anew().Exec = async (command, console, cancel) =>
        {
            await console.Output.WriteAsync(Encoding.UTF8.GetBytes(string.Join(' ', command)), cancel);
            return 0;
        };
        var folder = Directory.CreateTempSubdirectory("gossip-ansible-");
        try
        {
            var book = Path.Combine(folder.FullName, "book.yaml");
            await File.WriteAllTextAsync(book, await Script.ReadAsync("ansible.yaml"));
            var (code, said) = await Script.RunAsync(
                "ansible-playbook", ["-i", "localhost,", book], ("ANSIBLE_NOCOLOR", "1"),
                ("K8S_AUTH_HOST", pod.Url.ToString()), ("K8S_AUTH_API_KEY", "without one it looks for a kubeconfig"));
            Assert.True(code == 0, said);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
