namespace ActorCluster.Grains;

/// <summary>
/// A large state that a turn in a batch has serialized but not read back. The next turn continues with the same object, and the batch verifies only
/// the state that it commits or returns to.
/// </summary>
interface IUnverifiedState
{
    /// <summary>Makes the object the one that the next turn begins from, because its turn has succeeded.</summary>
    /// <returns>What the caller must keep alive until then. Otherwise that turn could begin from the unverified bytes.</returns>
    object HandOn();

    /// <summary>Verifies the round trip, and makes the copy that was read back the one that the next turn begins from.</summary>
    /// <param name="isIntact">False if a turn that failed may have changed the object since. The copy is then compared as JSON.</param>
    bool TryVerify(bool isIntact);
}
