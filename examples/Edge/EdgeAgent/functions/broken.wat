;; Traps on every request, including the health check, so it is never activated.
(module
  (memory (export "memory") 1)
  (data (i32.const 0) "200 OK\ncontent-type: text/plain\n\n")

  ;; Each request overwrites the previous one, after the response in memory. The memory grows if a request does not fit.
  (func (export "alloc") (param $length i32) (result i32)
    (if (i32.gt_u (i32.add (local.get $length) (i32.const 1024)) (i32.mul (memory.size) (i32.const 65536)))
      (then (drop (memory.grow (i32.add (i32.div_u (local.get $length) (i32.const 65536)) (i32.const 1))))))
    (i32.const 1024))

  ;; The response is at offset 0, so the result is just its length.
  (func (export "handle") (param $request i32) (param $length i32) (result i64)
    (unreachable)
    (i64.const 33)))
