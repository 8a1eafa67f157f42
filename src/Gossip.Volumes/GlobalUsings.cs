// Gossip.Runtimes and Gossip.Node each compile the shared files, so one of them needs an alias.
extern alias runtimes;

global using runtimes::Gossip.Runtimes.Volumes;
global using ChildProcess = runtimes::Gossip.ChildProcess;
global using InstalledPrograms = runtimes::Gossip.InstalledPrograms;
global using ProgramRunner = runtimes::Gossip.ProgramRunner;
global using ProgramTimeoutException = runtimes::Gossip.ProgramTimeoutException;
