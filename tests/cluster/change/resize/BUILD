load("//tests/cluster:defs.bzl", "torc_python_test")

# Clusters that get and lose machines. No case measures a time.
[
    torc_python_test(
        name = name,
        size = "large" if tags else "medium",
        script = script,
        args = cases,
        tags = tags,
    )
    for name, script, cases, tags in [
        ("adds_test", "adds.py", [], ["long"]),
        ("resize_test", "resize.py", ["a_loaded_cluster_grows_and_shrinks"], []),
        ("late_answer_test", "resize.py", ["a_late_answer_keeps_the_measure_of_the_cluster"], []),
        ("interrupted_test", "resize.py", ["commands_are_killed_and_repeated", "ctrl_c_leaves_the_moves_running"], ["long"]),
        ("bulk_load_test", "resize.py", ["new_shards_get_new_keys_after_a_bulk_load"], ["long"]),
        ("at_once_test", "resize.py", ["two_commands_run_at_once"], ["long"]),
        ("operator_test", "orders.py", ["an_operator_grows_errs_and_repairs"], ["long"]),
        ("replace_test", "orders.py", ["machines_are_wiped_replaced_and_lost"], ["long"]),
        ("blocked_test", "orders.py", ["a_machine_dies_during_an_order"], ["long"]),
        ("plans_test", "orders.py", ["plans_agree_with_their_results"], ["long"]),
        ("shards_test", "orders.py", ["shards_change_by_orders"], ["long"]),
        ("balances_test", "balances.py", [], ["long"]),
        ("zones_test", "resize.py", ["zones_stay_apart"], ["long"]),
    ]
]
