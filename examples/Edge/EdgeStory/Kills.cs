namespace EdgeStory;

/// <summary>
/// Kills the control plane's nodes in turn, each time during a different step of several concurrent lifecycles. At the end, everything that was
/// acknowledged must exist exactly once.
/// </summary>
sealed class Kills(Stage stage, int count)
{
    const int LivesAtOnce = 8;

    public async Task RunAsync(CancellationToken ct)
    {
        var lives = new List<Life>();
        for (var kill = 0; kill < count; kill++)
        {
            Life[] some = [.. Enumerable.Range(lives.Count, LivesAtOnce).Select(number => new Life(stage.Api, number))];
            lives.AddRange(some);
            await LiveAsync(some, kill, ct);
        }

        await Task.WhenAll(lives.Select(life => life.CheckAsync(stage, ct)));
        stage.Say($"{lives.Count} nodes, functions and devices have every acknowledged change exactly once");
    }

    async Task LiveAsync(Life[] lives, int kill, CancellationToken ct)
    {
        var (victim, steps) = (stage.ControlPlane[kill % stage.ControlPlane.Count], lives[0].Steps);
        // The node count and the step count are coprime, so every pair of node and step occurs.
        var deadly = kill % steps.Count;
        for (var step = 0; step < steps.Count; step++)
        {
            var taken = Task.WhenAll(lives.Select(life => life.Steps[step].Take(ct)));
            if (step == deadly)
            {
                await victim.KillAsync();
                stage.Say($"kill -9 {victim.Name} at the step: {steps[step].Name}");
            }

            await taken;
        }

        victim.Start();
        await stage.UntilUpAsync(ct);
    }
}
