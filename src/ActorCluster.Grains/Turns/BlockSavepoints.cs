namespace ActorCluster.Grains.Turns;

/// <summary>
/// Rolls back what an aborted attempt of a transaction block has changed in the grain that runs it. A handler can run other code while a block
/// awaits, so each change is attributed to the code that made it. It holds the lock of the work.
/// Invariant: at most one block has changes that may be rolled back, and the other blocks of the turn wait for it.
/// </summary>
sealed class BlockSavepoints(UnitOfWork work)
{
    readonly Queue<Action> _waiting = new();

    /// <summary>The block whose code runs now, and the block that has made changes.</summary>
    BlockContext? _running, _owner;

    Revision _revision;
    Action? _rollBack;
    bool _hasForeignChanges;

    public bool HasUndecidedChanges => _owner is not null;

    /// <summary>Returns true if a block must wait for another one. It then resumes when that one has ended.</summary>
    public bool TryDefer(BlockContext block, Action resume)
    {
        lock (work)
        {
            if (_owner is null || _owner == block) return false;
            _waiting.Enqueue(resume);
            return true;
        }
    }

    /// <summary>Notes that the code of a block runs from now on, or with null, code outside any block.</summary>
    public void SwitchTo(BlockContext? next)
    {
        lock (work)
        {
            if (next == _running) return;
            try
            {
                if (next is not null) _ = work.State; // A reference that other code takes later must survive a rollback too.
                var revision = work.Save();
                if (revision != _revision) NoteChange();
                _revision = revision;
                if (next is not null && _owner is null) _rollBack = work.Savepoint();
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                work.Fault = e;
            }

            _running = next;
        }
    }

    /// <exception cref="InvalidOperationException">The block's changes cannot be undone.</exception>
    public void End(BlockContext block, bool isCommitted)
    {
        lock (work)
        {
            SwitchTo(block);
            SwitchTo(null);
            if (_owner != block) return;
            var isSeparable = !_hasForeignChanges;
            _owner = null;
            _hasForeignChanges = false;
            while (_waiting.TryDequeue(out var resume)) resume();
            if (isCommitted) return;
            if (isSeparable) _rollBack?.Invoke();
            else work.Fault = new InvalidOperationException(
                "A transaction block changed its own grain and was aborted, but other code changed the grain while it ran. " +
                "Await the block before other changes, or move it to a method with [Transaction].");
            if (work.Fault is { } fault) throw fault;
        }
    }

    void NoteChange()
    {
        _owner ??= _running;
        if (_owner != _running) _hasForeignChanges = true;
    }
}
