// Each test has a browser window and up to three nodes, so more than two at a time would only measure the machine.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
