using Dcp.Cli;
using Dcp.Tools;

// The full executable, used by ./dcp, the archive and the dcp-tools package.
return await CommandLine.RunAsync(args, ToolCommands.Create);
