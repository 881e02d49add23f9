using Dcp.Cli;
using Dcp.Tools;

// The complete executable, which ./dcp, the archive and the package dcp-tools have.
return await CommandLine.RunAsync(args, ToolCommands.Create);
