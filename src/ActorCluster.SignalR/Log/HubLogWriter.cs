namespace ActorCluster.SignalR;

/// <summary>
/// Appends a server's commands to the log. One append is in flight at a time, which preserves their order, and the commands that arrive meanwhile
/// share the next entry.
/// </summary>
sealed class HubLogWriter(HubLog log, HubLogReader reader, int maxBytes, CancellationToken stopping)
{
    readonly Lock _gate = new();
    readonly Queue<Batch> _batches = new();
    Batch? _open;
    long _bytes;
    bool _isWriting;

    /// <summary>
    /// Commits a command, and waits until this server has executed it. A later message that bypasses the log therefore cannot overtake it.
    /// </summary>
    /// <exception cref="IOException">The buffer is full.</exception>
    public async Task WriteAsync(HubCommand command, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        await Enqueue(command, HubLog.CheckedSize(command) + BackplaneLimits.OverheadBytes).WaitAsync(ct).ConfigureAwait(false);
    }

    Task Enqueue(HubCommand command, int size)
    {
        lock (_gate)
        {
            if (_bytes + size > maxBytes)
                throw new IOException($"The message was not sent: {_bytes} bytes are waiting for the cluster, and MaxSendBufferBytes is {maxBytes}.");
            if (_open is null || _open.Bytes + size > BackplaneLimits.CommandBytes) _batches.Enqueue(_open = new Batch());
            _open.Commands.Add(command);
            _open.Bytes += size;
            _bytes += size;
            if (!_isWriting) _ = HubLog.RunDetachedAsync(WriteBatchesAsync);
            _isWriting = true;
            return _open.Done.Task;
        }
    }

    async Task WriteBatchesAsync()
    {
        while (TakeBatch() is { } batch)
        {
            try
            {
                var position = await log.AppendAsync(batch.Commands, stopping);
                reader.CompleteAt(position.Index, batch.Done);
            }
            catch (Exception e)
            {
                batch.Done.SetException(e);
            }
        }
    }

    Batch? TakeBatch()
    {
        lock (_gate)
        {
            _isWriting = _batches.TryDequeue(out var batch);
            _bytes -= batch?.Bytes ?? 0;
            if (batch == _open) _open = null;
            return batch;
        }
    }

    sealed class Batch
    {
        public List<HubCommand> Commands { get; } = [];

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Bytes { get; set; }
    }
}
