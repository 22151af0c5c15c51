global using ActorCluster.Testing.Properties;
using System.Globalization;
using FsCheck;

namespace ActorCluster.Testing.Properties;

/// <summary>Properties meet the same cases in every run. <c>PROPERTY_SEED</c> draws others.</summary>
static class SeededProperties
{
    /// <summary>The step of the generator, SplitMix. It must be odd.</summary>
    const ulong Gamma = 0x9E3779B97F4A7C15;

    static readonly ulong Seed = ulong.Parse(Environment.GetEnvironmentVariable("PROPERTY_SEED") ?? "1", CultureInfo.InvariantCulture);

    /// <summary>Fails with the smallest case for which it does not hold.</summary>
    public static void MustHold(this Property property, int cases = 100) =>
        Check.One(Config.QuickThrowOnFailure.WithMaxTest(cases).WithReplay(Seed, Gamma), property);
}
