namespace Gossip.Cli.Tests.Verbs;

public class BootServiceTests
{
    [Fact]
    public void A_unit_starts_the_node_with_its_arguments_as_they_were_given()
    {
        var unit = BootService.Systemd(["/opt/gossip", "run", "--label", "a=50% \"of\" $x"], new([], [])).Content;
        Assert.Contains("""ExecStart="/opt/gossip" "run" "--label" "a=50%% \"of\" $$x" """.TrimEnd(), unit, StringComparison.Ordinal);
        Assert.Contains("Type=notify", unit, StringComparison.Ordinal);
        Assert.Contains("TasksMax=infinity", unit, StringComparison.Ordinal);
        Assert.Contains("After=docker.service", unit, StringComparison.Ordinal);
        Assert.Contains("KillMode=process", unit, StringComparison.Ordinal);
    }

    [Fact]
    public void A_script_of_openrc_is_one_that_a_shell_reads()
    {
        var script = BootService.OpenRc(["/opt/gossip", "run", "--label", "a='b'"], new(["wg0"], [])).Content;
        Assert.StartsWith("#!/sbin/openrc-run\n", script, StringComparison.Ordinal);
        Assert.Contains(
            "depend() {\n    want net\n    after docker podman netmount tailscale wg-quick.wg0\n}", script, StringComparison.Ordinal);
    }
}
