namespace Programs.Hosting;

/// <summary>What a scenario has observed.</summary>
/// <param name="Program">The scenario's name.</param>
/// <param name="Text">The line that is compared with results.tsv.</param>
/// <param name="Error">The exception that has ended the scenario, or null.</param>
sealed record ProgramResult(string Program, string Text, string? Error);
