namespace Gossip.Runtimes.Processes.Tests.Oci;

[SystemTest]
public class OciRuntimeTests : OciContract;
