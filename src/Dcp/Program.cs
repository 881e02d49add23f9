using Dcp.Cli;

// The executable of the package dcp. It has no code from tools/, and leaves those commands to the package dcp-tools.
if (ToolsProgram.FindVerb(args) is { } verb)
    return ToolsProgram.Run(verb, args, Console.Error);
if (ToolsProgram.IsGeneralHelp(args))
    ToolsProgram.Exec(args);
return await CommandLine.RunAsync(args, ToolsProgram.CreatePlaceholders);
